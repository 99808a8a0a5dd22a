# yaml-language-server: $schema=../../schema.json
# A kill during a compaction of seaweedfs/raft leaves log.new behind, and the next compaction appends to it. A restart
# then loses all entries since the snapshot.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: seaweedfs-stale-compaction
duration: 10s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 1
    parameters:
      command: env /app/build/seaweedfs
      client: raft_client:Client
workload: {clients: 2, rate: 150/s, keys: 10, mix: {append: 1}, until: 7500ms}
faults:
  - {after: {call: write, file: log.new, nth: 9}, for: 10ms, crash: {disk: keep}}
  - {at: 8s, for: 10ms, crash: {disk: keep}}
expect: {violates: verify}
