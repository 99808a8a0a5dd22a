# yaml-language-server: $schema=../../schema.json
# After a power cut that leaves a part of the last record as zeros, the crate raft-log refuses to open.
# Source: docs/findings/raft.md. `make findings-raft` builds the servers.
version: 2
name: raft-log-torn-record
duration: 8s
settle: 1s
systems:
  lists:
    model: raft_cluster:MODEL
    nodes: 1
    parameters:
      command: env /app/build/openraft
      client: raft_client:Client
workload: {clients: 3, rate: 30/s, mix: {append: 1}}
faults:
  - {after: {call: write, file: "log/*", nth: 3}, times: 60, for: 10ms, crash: {disk: reordered}}
machines: {restart: 3s}
recovery: {within: 5s}
expect: {violates: recovery}
