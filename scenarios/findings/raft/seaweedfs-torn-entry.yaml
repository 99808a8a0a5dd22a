# yaml-language-server: $schema=../../schema.json
# A kill between an entry's length and its body leaves half an entry in the log of seaweedfs/raft. The server appends
# behind it, and loses all of that at its next restart.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: seaweedfs-torn-entry
duration: 10s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 3
    parameters:
      command: env /app/build/seaweedfs
      client: raft_client:Client
workload: {clients: 1, rate: 10/s}
faults:
  - {after: {call: write, file: log, node: n1, nth: 9}, for: 100ms, crash: {disk: keep}}
  - {at: 2s, for: 4s, crash: {nodes: n3, disk: keep}}
  - {at: 5800ms, for: 100ms, crash: {nodes: n1, disk: keep}}
  - {at: 5800ms, crash: {nodes: n2, disk: keep}}
checks: [linearizable]
expect: {violates: linearizable}
