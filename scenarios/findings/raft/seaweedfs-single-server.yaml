# yaml-language-server: $schema=../../schema.json
# A single server of seaweedfs/raft commits without a sync, so a power cut loses acknowledged writes.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: seaweedfs-single-server
duration: 4s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 1
    parameters:
      command: env /app/build/seaweedfs
      client: raft_client:Client
workload: {clients: 1, rate: 10/s}
faults:
  - {at: 1500ms, for: 100ms, crash: {disk: lose-unsynced}}
checks: [linearizable]
expect: {violates: linearizable}
