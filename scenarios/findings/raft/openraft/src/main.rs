//! Lists on openraft and raft-log. The arguments are this server's address, then those of all.
//! Settings come from the environment.

mod log;
mod machine;
mod network;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{BasicNode, Config, ReadPolicy, SnapshotPolicy};
use serde_json::to_string;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use machine::Machine;

openraft::declare_raft_types!(pub Lists: D = String, R = ());

type Raft = openraft::Raft<Lists, Machine>;
type Failure = Box<dyn std::error::Error + Send + Sync>;

fn setting<T: std::str::FromStr<Err: std::fmt::Debug>>(name: &str) -> Option<T> {
    Some(std::env::var(name).ok()?.parse().expect(name))
}

fn random_below(limit: u64) -> u64 {
    RandomState::new().hash_one(0) % limit
}

async fn answer(raft: &Raft, machine: &Machine, line: &str) -> Result<String, Failure> {
    let policy = if setting("LEASE") == Some(true) { ReadPolicy::LeaseRead } else { ReadPolicy::ReadIndex };
    Ok(match line.split_once(' ').unwrap_or((line, "")) {
        ("dump", _) => format!("ok {}", to_string(&machine.state.lock().unwrap().lists)?),
        ("get", key) => match raft.ensure_linearizable(policy).await {
            Ok(_) => format!("ok {}", to_string(&machine.state.lock().unwrap().lists.get(key))?),
            Err(_) => "no".into(),
        },
        ("append", rest) => match raft.client_write(rest.to_string()).await {
            Ok(_) => "ok null".into(),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => "no".into(),
            Err(error) => format!("error {:?}", error.to_string()),
        },
        _ => network::answer(raft, line).await?,
    })
}

async fn serve(listener: TcpListener, raft: Raft, machine: Machine) {
    loop {
        let (stream, raft, machine) = (listener.accept().await.unwrap().0, raft.clone(), machine.clone());
        tokio::spawn(async move {
            let mut lines = BufReader::new(stream).lines();
            while let Some(line) = lines.next_line().await? {
                let reply = answer(&raft, &machine, &line).await? + "\n";
                lines.get_mut().write_all(reply.as_bytes()).await?;
            }
            Ok::<(), Failure>(())
        });
    }
}

/// Gives all servers their vote back. If all have one, it does the chore: transfer, demote or remove.
async fn chore(raft: &Raft, all: &BTreeMap<u64, BasicNode>, name: &str) -> Result<(), Failure> {
    let members = raft.metrics().borrow_watched().membership_config.membership().clone();
    let mut voters: BTreeSet<u64> = all.keys().copied().collect();
    let target = 1 + random_below(all.len() as u64);
    if *members.get_joint_config() != [voters.clone()] {
        for (id, node) in all.iter().filter(|(id, _)| members.get_node(id).is_none()) {
            raft.add_learner(*id, node.clone(), false).await?;
        }
    } else if name == "transfer" {
        return Ok(raft.trigger().transfer_leader(target).await?);
    } else {
        voters.remove(&target);
    }
    eprintln!("chore: voters {voters:?}");
    raft.change_membership(voters, name != "remove").await?;
    Ok(())
}

async fn do_chores(raft: Raft, all: BTreeMap<u64, BasicNode>, names: String) {
    let names: Vec<_> = names.split(',').collect();
    loop {
        tokio::time::sleep(Duration::from_millis(random_below(2000))).await;
        if raft.metrics().borrow_watched().state.is_leader() {
            let name = names[random_below(names.len() as u64) as usize];
            let result = chore(&raft, &all, name).await.map_err(|error| error.to_string());
            eprintln!("chore: {name} {result:?}");
        }
    }
}

async fn run() -> Result<(), Failure> {
    let own = std::env::args().nth(1).ok_or("expected addresses")?;
    let all: BTreeMap<u64, _> = (1..).zip(std::env::args().skip(2).map(BasicNode::new)).collect();
    let id = *all.iter().find(|(_, node)| node.addr == own).ok_or("not among the servers")?.0;
    let config = Config {
        heartbeat_interval: 150,
        election_timeout_min: 400,
        election_timeout_max: 600,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(setting("SNAPSHOT_EVERY").unwrap_or(5000)),
        max_in_snapshot_log_to_keep: setting("TRAILING").unwrap_or(1000),
        max_payload_entries: setting("BATCH").unwrap_or(300),
        enable_pre_vote: setting("PRE_VOTE"),
        enable_leader_restore: setting("LEADER_RESTORE"),
        ..Default::default()
    };
    let (log, machine) = (log::Log::open()?, Machine::open()?);
    let raft = Raft::new(id, config.validate()?.into(), network::Network, log, machine.clone()).await?;
    if id == 1 && !raft.is_initialized().await? {
        raft.initialize(all.clone()).await?;
    }
    for address in [&own, &own.replace(":7001", ":7000")] {
        tokio::spawn(serve(TcpListener::bind(address).await?, raft.clone(), machine.clone()));
    }
    if let Some(names) = setting("CHORES") {
        tokio::spawn(do_chores(raft.clone(), all, names));
    }
    let (mut metrics, mut state) = (raft.metrics(), None);
    loop {
        let now = metrics.borrow_watched().clone();
        now.running_state?;
        if state.replace(now.state) != Some(now.state) {
            eprintln!("entering {:?} state, vote {}, last index {:?}", now.state, now.vote, now.last_log_index);
        }
        metrics.changed().await?;
    }
}

fn main() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    eprintln!("cannot go on: {}", runtime.block_on(run()).unwrap_err());
    std::process::exit(1);
}
