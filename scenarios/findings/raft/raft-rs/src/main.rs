//! The lists of raft_client.py on raft-rs. The arguments are this server's address, and then those of all. Peers talk over UDP.

mod store;

use protobuf::Message as _;
use raft::{StateRole, prelude::*};
use serde_json::json;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, UdpSocket};
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};
use std::{env, str::FromStr, thread};
use store::{Outcome, Store};

const TICK: Duration = Duration::from_millis(100);

enum Event {
    Peer(Message),
    Request(String, Sender<String>),
}

struct Server {
    node: RawNode<Store>,
    socket: UdpSocket,
    addresses: Vec<String>,
    waiting: BTreeMap<Vec<u8>, (String, Sender<String>)>,
    reads: Vec<ReadState>,
}

fn setting<T: FromStr>(name: &str, default: T) -> T {
    env::var(name).map_or(default, |text| text.parse().ok().expect(name))
}

fn random() -> u64 {
    RandomState::new().hash_one(0)
}

impl Server {
    fn handle(&mut self, event: Event) {
        let (request, reply) = match event {
            Event::Peer(message) => return drop(self.node.step(message)),
            Event::Request(request, reply) => (request, reply),
        };
        let id = random().to_le_bytes().to_vec();
        if request == "dump" {
            _ = reply.send(format!("ok {}", json!(self.node.store().lists)));
        } else if let Some(key) = request.strip_prefix("get ")
            && self.node.raft.leader_id != raft::INVALID_ID
        {
            self.node.read_index(id.clone());
            self.waiting.insert(id, (key.into(), reply));
        } else if self.node.raft.state == StateRole::Leader
            && self.node.propose(id.clone(), request.clone().into()).is_ok()
        {
            self.waiting.insert(id, (request, reply));
        } else {
            _ = reply.send("no".into());
        }
    }

    /// Hand over the lead, or draw new voters and make the others learners.
    fn chore(&mut self) {
        let servers = self.addresses.len() as u64;
        let voters = setting("VOTERS", random() % (1 << servers)); // a bit for each server
        if !self.node.raft.promotable() || voters.count_ones() < setting("MIN_VOTERS", 2) {
            let voters = &self.node.store().members.voters;
            return self.node.transfer_leader(voters[random() as usize % voters.len()]);
        }
        let change = |node_id: u64| {
            let change_type =
                if voters >> (node_id - 1) & 1 == 1 { ConfChangeType::AddNode } else { ConfChangeType::AddLearnerNode };
            ConfChangeSingle { node_id, change_type, ..Default::default() }
        };
        _ = self.node.propose_conf_change(
            vec![],
            ConfChangeV2 { changes: (1..=servers).map(change).collect(), ..Default::default() },
        );
    }

    /// Send, store and apply what the library has made ready.
    fn process_ready(&mut self) -> Outcome {
        let mut ready = self.node.ready();
        if let Some(soft) = ready.ss() {
            println!(
                "entering {} state in term {}",
                format!("{:?}", soft.raft_state).replace("Pre", ""),
                self.node.raft.term
            );
        }
        self.send(ready.take_messages())?;
        let store = self.node.mut_store();
        if !ready.snapshot().is_empty() {
            store.install(ready.snapshot().clone())?;
            println!("installing snapshot {}", store.applied);
        }
        store.append(ready.entries());
        if let Some(hard_state) = ready.hs() {
            store.hard_state = hard_state.clone();
        }
        if ready.must_sync() {
            store.save()?;
        }
        self.apply(ready.take_committed_entries())?;
        self.send(ready.take_persisted_messages())?;
        self.reads.extend(ready.take_read_states());
        let mut light = self.node.advance(ready);
        if let Some(commit) = light.commit_index() {
            self.node.mut_store().hard_state.commit = commit;
        }
        self.send(light.take_messages())?;
        self.apply(light.take_committed_entries())?;
        self.node.advance_apply();
        let store = self.node.mut_store();
        for read in self.reads.extract_if(.., |read| read.index <= store.applied) {
            if let Some((key, reply)) = self.waiting.remove(&read.request_ctx) {
                _ = reply.send(format!("ok {}", json!(store.lists.get(&key))));
            }
        }
        store.compact(setting("SNAPSHOT_EVERY", 8))
    }

    fn apply(&mut self, entries: Vec<Entry>) -> Outcome {
        for entry in entries {
            if entry.entry_type == EntryType::EntryConfChangeV2 {
                self.node.store().save()?; // with the commit index, so that a restart does not go back to older members
                let members = self.node.apply_conf_change(&ConfChangeV2::parse_from_bytes(&entry.data)?)?;
                println!("voters {:?}, outgoing {:?}, at {}", members.voters, members.voters_outgoing, entry.index);
                self.node.mut_store().members = members;
            } else if let ["append", key, value] = str::from_utf8(&entry.data)?.split(' ').collect::<Vec<_>>()[..] {
                self.node.mut_store().lists.entry(key.into()).or_default().push(value.into());
                if let Some((_, reply)) = self.waiting.remove(&entry.context[..]) {
                    _ = reply.send("ok null".into());
                }
            }
            self.node.mut_store().applied = entry.index;
        }
        Ok(())
    }

    fn send(&self, messages: Vec<Message>) -> Outcome {
        for message in messages {
            _ = self.socket.send_to(&message.write_to_bytes()?, &self.addresses[message.to as usize - 1]);
        }
        Ok(())
    }

    fn tick(&mut self) {
        self.node.tick();
        if self.node.raft.state == StateRole::Leader {
            for peer in 1..=self.addresses.len() as u64 {
                self.node.report_snapshot(peer, SnapshotStatus::Failure); // if one is still not acknowledged
            }
            if setting("CHORES", false) && random() % 10 == 0 {
                self.chore();
            }
        }
    }
}

fn serve_peers(socket: UdpSocket, events: Sender<Event>) {
    let mut buffer = [0; 65536];
    loop {
        if let Ok(size) = socket.recv(&mut buffer) {
            _ = events.send(Event::Peer(Message::parse_from_bytes(&buffer[..size]).unwrap()));
        }
    }
}

fn serve_clients(events: Sender<Event>) {
    for connection in TcpListener::bind("0.0.0.0:7000").unwrap().incoming().flatten() {
        let events = events.clone();
        thread::spawn(move || -> io::Result<()> {
            for line in BufReader::new(&connection).lines() {
                let (reply, replies) = channel();
                _ = events.send(Event::Request(line?, reply));
                let text = replies.recv_timeout(20 * TICK).unwrap_or("error timeout".into());
                (&connection).write_all(format!("{text}\n").as_bytes())?;
            }
            Ok(())
        });
    }
}

fn main() -> Outcome {
    let mut addresses: Vec<String> = env::args().skip(1).collect();
    let own = addresses.remove(0);
    let store = Store::open(addresses.len() as u64)?;
    let config = Config {
        id: addresses.iter().position(|address| *address == own).ok_or("not among the servers")? as u64 + 1,
        election_tick: 5,
        heartbeat_tick: 1,
        applied: store.applied,
        max_size_per_msg: 100,
        max_inflight_msgs: 4,
        check_quorum: setting("CHECK_QUORUM", false),
        pre_vote: setting("PRE_VOTE", false),
        batch_append: setting("BATCH_APPEND", false),
        ..Default::default()
    };
    let node = RawNode::new(&config, store, &slog::Logger::root(slog::Discard, slog::o!()))?;
    let socket = UdpSocket::bind(own)?;
    let mut server = Server { node, socket: socket.try_clone()?, addresses, waiting: BTreeMap::new(), reads: vec![] };
    let (from_peers, events) = channel();
    let from_clients = from_peers.clone();
    thread::spawn(|| serve_peers(socket, from_peers));
    thread::spawn(|| serve_clients(from_clients));
    let mut ticked = Instant::now();
    loop {
        while server.node.has_ready() {
            server.process_ready()?;
        }
        for event in events.recv_timeout(TICK.saturating_sub(ticked.elapsed())).into_iter().chain(events.try_iter()) {
            server.handle(event);
        }
        if ticked.elapsed() >= TICK {
            ticked = Instant::now();
            server.tick();
        }
    }
}
