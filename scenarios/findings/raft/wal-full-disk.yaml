# yaml-language-server: $schema=../../schema.json
# A rotation of raft-wal that fails on a full disk is never tried again, so the log refuses appends when there is space.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: wal-full-disk
duration: 4s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 1
    parameters:
      command: env /app/build/hashicorp -store wal -segment 1024
      client: raft_client:Client
workload: {clients: 1, rate: 40/s, mix: {append: 1}}
faults:
  - {at: 1500ms, for: 1s, disk: {full: 0B}}
recovery: {within: 10s}
expect: {violates: recovery}
