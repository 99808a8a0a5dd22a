# yaml-language-server: $schema=../../schema.json
# VerifyLeader of hashicorp/raft counts a reply that was sent before the call, so a deposed leader serves a stale read.
# n3 restarts and elects n2 while its last reply to n1 is on the way.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: hashicorp-late-reply
duration: 5s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 3
    parameters:
      command: env /app/build/hashicorp
      client: raft_client:Client
workload:
  - {clients: 2, rate: 40/s, keys: 1, mix: {append: 1}, timeout: 30ms}
  - {clients: 10, rate: 30/s, keys: 1, mix: {get: 1}}
faults:
  - {at: 1300ms, partition: {groups: [[n1], [c1, c2]]}}
  - {at: 1500ms, partition: {groups: [[n1], [n2]]}}
  - {at: 1500ms, link: {from: n3, to: n1, both: false, latency: 350ms}}
  - {at: 1500ms, link: {from: n2, to: n3, both: false, latency: 5ms}}
  - {after: {output: starting election, node: n2}, for: 1ms, crash: {nodes: n3, disk: keep}}
checks: [linearizable]
expect: {violates: linearizable}
