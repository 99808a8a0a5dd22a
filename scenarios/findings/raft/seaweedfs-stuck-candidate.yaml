# yaml-language-server: $schema=../../schema.json
# A candidate of seaweedfs/raft ignores snapshots, so a server that was away during a compaction does not catch up.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: seaweedfs-stuck-candidate
duration: 8s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 3
    parameters:
      command: env /app/build/seaweedfs
      client: raft_client:Client
workload: {clients: 3, rate: 150/s, mix: {append: 1}, until: 4s}
faults:
  - {at: 200ms, for: 6s, partition: {isolate: n3}}
  - {at: 200ms, for: 100ms, crash: {nodes: n3, disk: keep}}
expect: {violates: verify}
