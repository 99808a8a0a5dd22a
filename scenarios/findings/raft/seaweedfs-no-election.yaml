# yaml-language-server: $schema=../../schema.json
# Two of three servers of seaweedfs/raft never elect a leader if one has the longer log and the other the later term.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: seaweedfs-no-election
duration: 25s
settle: 20s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 3
    parameters:
      command: env /app/build/seaweedfs
      client: raft_client:Client
workload: {clients: 6, rate: 12/s, mix: {append: 1}}
faults:
  - {at: 1s, for: 500ms, crash: {nodes: [n2, n3], disk: keep}}
  - {at: 1s, for: 3s, partition: {groups: [clients, [n2, n3]]}}
  - {at: 1500ms, for: 2500ms, crash: {nodes: n1, disk: keep}}
  - {at: 3900ms, crash: {nodes: leader, disk: keep, restart: never}}
checks: [eventually: {progress: 15s}]
expect: {violates: eventually progress}
