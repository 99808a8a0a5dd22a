# yaml-language-server: $schema=../../schema.json
# A voter of hashicorp/raft misses two membership changes, and refuses to vote for the server that was added.
# All three servers run, and none is elected. n2 crashes as the leader n1 makes n3 a voter. Then n1 removes itself.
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
