# yaml-language-server: $schema=../../schema.json
# VerifyLeader of hashicorp/raft counts servers that have no vote. A deposed leader that reaches only the non-voter n4
# serves stale reads.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: hashicorp-nonvoter-read
duration: 5s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 4
    parameters:
      command: env /app/build/hashicorp -voters 3
      client: raft_client:Client
workload:
  - {clients: 1, rate: 20/s, keys: 1, mix: {get: 1}}
  - {clients: 2, rate: 40/s, keys: 1, mix: {append: 1}, timeout: 30ms}
faults:
  - {at: 1300ms, partition: {groups: [[n1], [c2, c3]]}}
  - {at: 1500ms, partition: {groups: [[n1, n4], [n2]]}}
  - {at: 1500ms, link: {from: n2, to: n3, both: false, latency: 10ms}}
  - {after: {output: starting election, node: n2}, partition: {groups: [[n1], [n3]]}}
  - {after: {output: starting election, node: n2}, for: 1ms, crash: {nodes: n3, disk: keep}}
checks: [linearizable]
expect: {violates: linearizable}
