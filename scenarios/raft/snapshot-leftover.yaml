# yaml-language-server: $schema=../schema.json
# n1 crashes while it writes its first snapshot, because the sync fails. The temporary file stays behind. n1 saves the
# snapshot again and is then killed. It can start only if the leftover bytes did not get into that snapshot.
# Expected: pass.
version: 1
name: raft-snapshot-leftover
about: A crash leaves an unfinished snapshot file behind, and the next snapshot is read back.
seed: 1
duration: 8s
settle: 4s
systems:
  kv: {model: raft, nodes: 3, parameters: {snapshot_every: 20, keep_tail: 5}}
network:
  latency: 1ms
machines: {restart: 50ms}
workload:
  - {system: kv, clients: 2, rate: 20/s, keys: 2, mix: {get: 1, put: 3}, timeout: 1s}
faults:
  - {at: 0s, for: 3s, disk: {nodes: n1, failing-fsync: 1, files: "snapshot*", pages: retain}}
  - {after: {event: SnapshotSaved, node: n1}, for: 100ms, crash: {nodes: n1, disk: keep}}
checks:
  - linearizable
  - sometimes: snapshot_saved
expect: pass
