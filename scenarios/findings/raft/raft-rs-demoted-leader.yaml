# yaml-language-server: $schema=../../schema.json
# If there is one voter, a leader of raft-rs confirms reads without asking it. Here the leader makes n2 the only voter,
# does not hear that n2 has taken over, and serves stale reads.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: raft-rs-demoted-leader
duration: 6s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 2
    parameters:
      command: env CHORES=true MIN_VOTERS=1 VOTERS=2 /app/build/raft-rs
      client: raft_client:Client
workload:
  - {clients: 3, rate: 30/s, keys: 1, mix: {get: 1}}
  - {clients: 2, rate: 20/s, keys: 1, mix: {append: 1}, timeout: 50ms}
faults:
  - {at: 0s, for: 1100ms, pause: {nodes: n2}}  # so that n1 leads
  - {after: {output: "voters [2], outgoing []", node: n2}, partition: {groups: [[n1], [n2]]}}
checks: [linearizable]
expect: {violates: linearizable}
