//! Openraft's log, on the crate raft-log.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex};

use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use raft_log::api::raft_log_writer::RaftLogWriter;
use raft_log::codeq::{Decode, Encode};
use serde::{Serialize, de::DeserializeOwned};

use crate::{Lists, setting};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Json<T>(T);

impl<T: Serialize> Encode for Json<T> {
    fn encode<W: io::Write>(&self, writer: W) -> io::Result<usize> {
        serde_json::to_string(&self.0)?.encode(writer)
    }
}

impl<T: DeserializeOwned> Decode for Json<T> {
    fn decode<R: io::Read>(reader: R) -> io::Result<Self> {
        Ok(Json(serde_json::from_str(&String::decode(reader)?)?))
    }
}

struct Flushed(Box<dyn FnOnce(io::Result<()>) + Send + Sync>);

impl raft_log::Callback for Flushed {
    fn send(self, result: io::Result<()>) {
        self.0(result)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
struct Records;

impl raft_log::Types for Records {
    type LogId = Json<LogIdOf<Lists>>;
    type LogPayload = Json<EntryOf<Lists>>;
    type Vote = Json<VoteOf<Lists>>;
    type Callback = Flushed;
    type UserData = String;

    fn log_index(id: &Self::LogId) -> u64 {
        id.0.index
    }

    fn payload_size(_: &Self::LogPayload) -> u64 {
        100
    }
}

#[derive(Clone)]
pub struct Log(Arc<Mutex<raft_log::RaftLog<Records>>>);

impl Log {
    pub fn open() -> io::Result<Self> {
        std::fs::create_dir_all("log")?;
        std::fs::File::open(".")?.sync_all()?;
        let mut config = raft_log::Config::new("log");
        config.wal.chunk_max_records = setting("CHUNK_RECORDS");
        config.wal.read_buffer_size = Some(1 << 16);
        config.log_cache_max_items = setting("CACHE_ITEMS");
        Ok(Log(Arc::new(Mutex::new(raft_log::RaftLog::open(Arc::new(config))?))))
    }

    async fn sync(&self) -> io::Result<()> {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        self.0.lock().unwrap().flush(true, Some(Flushed(Box::new(|result| drop(sender.send(result))))))?;
        receiver.await.map_err(io::Error::other)?
    }
}

impl RaftLogReader<Lists> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<EntryOf<Lists>>> {
        let start = match range.start_bound() {
            Bound::Included(&index) | Bound::Excluded(&index) => index,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(&index) => index + 1,
            Bound::Excluded(&index) => index,
            Bound::Unbounded => u64::MAX,
        };
        let start = start + u64::from(!range.contains(&start));
        self.0.lock().unwrap().read(start, end.max(start)).map(|record| Ok(record?.1.0)).collect()
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Lists>>> {
        Ok(self.0.lock().unwrap().log_state().vote().map(|vote| vote.0))
    }
}

impl RaftLogStorage<Lists> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Lists>> {
        let log = self.0.lock().unwrap();
        let state = log.log_state();
        Ok(LogState { last_purged_log_id: state.purged().map(|id| id.0), last_log_id: state.last().map(|id| id.0) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Lists>) -> io::Result<()> {
        self.0.lock().unwrap().save_vote(Json(*vote))?;
        self.sync().await
    }

    async fn save_committed(&mut self, id: Option<LogIdOf<Lists>>) -> io::Result<()> {
        id.map_or(Ok(()), |id| self.0.lock().unwrap().commit(Json(id)).map(drop))
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<Lists>>> {
        Ok(self.0.lock().unwrap().log_state().committed().map(|id| id.0))
    }

    async fn append<I: IntoIterator<Item = EntryOf<Lists>> + Send>(
        &mut self,
        entries: I,
        callback: IOFlushed<Lists>,
    ) -> io::Result<()> {
        let mut log = self.0.lock().unwrap();
        log.append(entries.into_iter().map(|entry| (Json(entry.log_id), Json(entry))))?;
        log.flush(true, Some(Flushed(Box::new(|result| callback.io_completed(result)))))
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Lists>>) -> io::Result<()> {
        self.0.lock().unwrap().truncate(last.map_or(0, |id| id.index + 1))?;
        self.sync().await
    }

    async fn purge(&mut self, id: LogIdOf<Lists>) -> io::Result<()> {
        self.0.lock().unwrap().purge(Json(id))?;
        self.sync().await
    }
}
