//! Calls between servers, as lines of JSON.

use std::io;

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::*;
use openraft::type_config::alias::VoteOf;
use openraft::{BasicNode, RaftNetworkFactory, RaftNetworkV2};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::to_string;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use crate::machine::{Machine, Snapshot, State};
use crate::{Failure, Lists};

type Reply<T> = Result<T, RPCError<Lists>>;

#[derive(Serialize, Deserialize)]
enum Call {
    Append(AppendEntriesRequest<Lists>),
    Vote(VoteRequest<Lists>),
    PreVote(VoteRequest<Lists>),
    Snapshot(VoteOf<Lists>, State),
    Transfer(TransferLeaderRequest<Lists>),
}

pub async fn answer(raft: &Raft<Lists, Machine>, line: &str) -> Result<String, Failure> {
    Ok(match serde_json::from_str(line)? {
        Call::Append(request) => to_string(&raft.append_entries(request).await?),
        Call::Vote(request) => to_string(&raft.vote(request).await?),
        Call::PreVote(request) => to_string(&raft.pre_vote(request).await?),
        Call::Snapshot(vote, state) => to_string(&raft.install_full_snapshot(vote, state.into_snapshot()).await?),
        Call::Transfer(request) => to_string(&raft.handle_transfer_leader(request).await?),
    }?)
}

pub struct Network;

impl RaftNetworkFactory<Lists> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        Peer { address: node.addr.clone(), idle: None }
    }
}

pub struct Peer {
    address: String,
    idle: Option<BufReader<TcpStream>>,
}

impl Peer {
    /// A call that is cancelled drops its connection, so that no other gets its reply.
    async fn exchange(&mut self, call: Call) -> io::Result<String> {
        let mut stream = match self.idle.take() {
            Some(stream) => stream,
            None => BufReader::new(TcpStream::connect(&self.address).await?),
        };
        stream.write_all((to_string(&call)? + "\n").as_bytes()).await?;
        let mut line = String::new();
        if stream.read_line(&mut line).await? > 0 {
            self.idle = Some(stream);
        }
        Ok(line)
    }

    async fn call<T: DeserializeOwned>(&mut self, call: Call) -> Result<T, Unreachable<Lists>> {
        let reply = tokio::time::timeout(std::time::Duration::from_secs(2), self.exchange(call)).await;
        let parse = || -> io::Result<T> { Ok(serde_json::from_str(&reply??)?) };
        parse().map_err(|error| Unreachable::new(&error))
    }
}

impl RaftNetworkV2<Lists> for Peer {
    type SnapshotData = State;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Lists>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<Lists>> {
        Ok(self.call(Call::Append(request)).await?)
    }

    async fn vote(&mut self, request: VoteRequest<Lists>, _: RPCOption) -> Reply<VoteResponse<Lists>> {
        Ok(self.call(Call::Vote(request)).await?)
    }

    async fn pre_vote(&mut self, request: VoteRequest<Lists>, _: RPCOption) -> Reply<VoteResponse<Lists>> {
        Ok(self.call(Call::PreVote(request)).await?)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Lists>,
        _: RPCOption,
    ) -> Reply<TransferLeaderResponse<Lists>> {
        Ok(self.call(Call::Transfer(request)).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Lists>,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Lists>, StreamingError<Lists>> {
        Ok(self.call(Call::Snapshot(vote, snapshot.snapshot)).await?)
    }
}
