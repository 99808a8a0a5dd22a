//! A state machine in memory, with a durable snapshot.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::sync::{Arc, Mutex};

use futures_util::{Stream, TryStreamExt};
use openraft::EntryPayload;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use serde::{Deserialize, Serialize};

use crate::Lists;

pub type Snapshot = SnapshotOf<Lists, State>;

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    meta: SnapshotMetaOf<Lists>,
    pub lists: BTreeMap<String, Vec<String>>,
}

impl State {
    pub fn into_snapshot(self) -> Snapshot {
        Snapshot { meta: self.meta.clone(), snapshot: self }
    }
}

#[derive(Clone)]
pub struct Machine {
    pub state: Arc<Mutex<State>>,
    saved: Arc<tokio::sync::Mutex<State>>,
}

impl Machine {
    pub fn open() -> io::Result<Self> {
        let state =
            if fs::exists("snapshot")? { serde_json::from_slice(&fs::read("snapshot")?)? } else { State::default() };
        Ok(Machine { state: Arc::new(state.clone().into()), saved: Arc::new(state.into()) })
    }

    async fn save(&self, state: &State) -> io::Result<()> {
        let mut saved = self.saved.lock().await;
        if state.meta.last_log_id > saved.meta.last_log_id {
            let bytes = serde_json::to_vec(state)?;
            tokio::task::spawn_blocking(|| {
                fs::write("snapshot.new", bytes)?;
                File::open("snapshot.new")?.sync_all()?;
                fs::rename("snapshot.new", "snapshot")?;
                File::open(".")?.sync_all()
            })
            .await??;
            *saved = state.clone();
        }
        Ok(())
    }
}

impl RaftSnapshotBuilder<Lists> for Machine {
    type SnapshotData = State;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let state = self.state.lock().unwrap().clone();
        self.save(&state).await?;
        Ok(state.into_snapshot())
    }
}

impl RaftStateMachine<Lists> for Machine {
    type SnapshotData = State;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Lists>>, StoredMembershipOf<Lists>)> {
        let meta = self.state.lock().unwrap().meta.clone();
        Ok((meta.last_log_id, meta.last_membership))
    }

    async fn apply<S: Stream<Item = io::Result<EntryResponder<Lists>>> + Unpin + Send>(
        &mut self,
        mut entries: S,
    ) -> io::Result<()> {
        while let Some((entry, responder)) = entries.try_next().await? {
            let mut state = self.state.lock().unwrap();
            state.meta.last_log_id = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(text) => {
                    let (key, value) = text.split_once(' ').unwrap();
                    state.lists.entry(key.into()).or_default().push(value.into());
                }
                EntryPayload::Membership(members) => {
                    state.meta.last_membership = StoredMembershipOf::<Lists>::new(Some(entry.log_id), members)
                }
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Lists>, state: State) -> io::Result<()> {
        eprintln!("installing a snapshot");
        self.save(&state).await?;
        *self.state.lock().unwrap() = state;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let saved = self.saved.lock().await;
        Ok(saved.meta.last_log_id.map(|_| saved.clone().into_snapshot()))
    }
}
