//! The log and the lists. raft-rs has no durable store, so this is the simplest one: a file that is replaced as a whole.

use protobuf::{CodedInputStream, Message as _};
use raft::{GetEntriesContext, StorageError, prelude::*};
use std::{collections::BTreeMap, error::Error, fs, io::ErrorKind, io::Write};

pub type Outcome<T = ()> = Result<T, Box<dyn Error>>;

#[derive(Default)]
pub struct Store {
    pub hard_state: HardState,
    base: Snapshot,
    log: Vec<Entry>,
    // What follows is rebuilt from the above after a restart.
    pub applied: u64,
    pub members: ConfState,
    pub lists: BTreeMap<String, Vec<String>>,
}

impl Store {
    pub fn open(servers: u64) -> Outcome<Self> {
        let mut store = Self::default();
        match fs::read("/data/state") {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                store.members.voters = (1..=servers).collect();
                store.base = store.snapshot(0, 0)?;
            }
            bytes => {
                let bytes = bytes?;
                let mut input = CodedInputStream::from_bytes(&bytes);
                store.hard_state = input.read_message()?;
                store.install(input.read_message()?)?;
                while !input.eof()? {
                    store.log.push(input.read_message()?);
                }
            }
        }
        store.save()?; // the last process may have died before its sync
        Ok(store)
    }

    pub fn save(&self) -> Outcome {
        let mut bytes = self.hard_state.write_length_delimited_to_bytes()?;
        self.base.write_length_delimited_to_vec(&mut bytes)?;
        for entry in &self.log {
            entry.write_length_delimited_to_vec(&mut bytes)?;
        }
        let mut file = fs::File::create("/data/new")?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        fs::rename("/data/new", "/data/state")?;
        Ok(fs::File::open("/data")?.sync_all()?)
    }

    pub fn install(&mut self, snapshot: Snapshot) -> Outcome {
        self.lists = serde_json::from_slice(&snapshot.data)?;
        self.applied = snapshot.get_metadata().index;
        self.members = snapshot.get_metadata().get_conf_state().clone();
        self.base = snapshot;
        self.log.clear();
        Ok(())
    }

    pub fn append(&mut self, entries: &[Entry]) {
        if let Some(first) = entries.first() {
            self.log.retain(|entry| entry.index < first.index);
            self.log.extend_from_slice(entries);
        }
    }

    pub fn compact(&mut self, every: u64) -> Outcome {
        if self.applied >= self.base.get_metadata().index + every {
            self.base = self.snapshot(0, 0)?;
            self.log.retain(|entry| entry.index > self.applied);
        }
        Ok(())
    }

    fn position(&self, index: u64) -> raft::Result<usize> {
        Ok(index.checked_sub(self.first_index()?).ok_or(StorageError::Compacted)? as usize)
    }
}

impl Storage for Store {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), self.members.clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let mut entries = self.log[self.position(low)?..self.position(high)?].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.base.get_metadata().index {
            return Ok(self.base.get_metadata().term);
        }
        Ok(self.log.get(self.position(index)?).ok_or(StorageError::Unavailable)?.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.base.get_metadata().index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.base.get_metadata().index + self.log.len() as u64)
    }

    fn snapshot(&self, _: u64, _: u64) -> raft::Result<Snapshot> {
        let mut snapshot = Snapshot { data: serde_json::json!(self.lists).to_string().into(), ..Default::default() };
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (self.applied, self.term(self.applied)?);
        metadata.set_conf_state(self.members.clone());
        Ok(snapshot)
    }
}
