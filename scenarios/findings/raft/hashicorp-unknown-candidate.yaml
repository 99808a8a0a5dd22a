# yaml-language-server: $schema=../../schema.json
# A server of hashicorp/raft that has missed the addition of another never votes for it. All three run, and none leads.
# n2 dies as the leader n1 gives n3 a vote. Then n1 removes itself.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: hashicorp-unknown-candidate
duration: 10s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 3
    parameters:
      command: env /app/build/hashicorp -voters 2 -chores leave
      client: raft_client:Client
workload: {clients: 1, rate: 5/s, keys: 1}
faults:
  - {after: {output: command=AddVoter}, times: 1, for: 4s, crash: {nodes: n2, disk: keep}}
recovery: {within: 30s}
expect: {violates: recovery}
