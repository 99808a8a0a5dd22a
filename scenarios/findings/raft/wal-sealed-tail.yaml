# yaml-language-server: $schema=../../schema.json
# A kill between the write that fills a segment of raft-wal and the rotation leaves a log that refuses every append.
# Segments are so small here that each write fills one.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: wal-sealed-tail
duration: 4s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 1
    parameters:
      command: env /app/build/hashicorp -store wal -segment 64
      client: raft_client:Client
workload: {clients: 1, rate: 20/s, mix: {append: 1}}
faults:
  - {after: {call: fsync, file: "*.wal", nth: 10}, for: 100ms, crash: {disk: keep}}
recovery: {within: 10s}
expect: {violates: recovery}
