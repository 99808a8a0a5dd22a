# yaml-language-server: $schema=../schema.json
# One API server is repeatedly cut off from the store while the other crashes, so the control loops move to the stale one.
# Expected: pass.
version: 1
name: veriflow-stale-api
about: An API server lags behind.
seed: 1
duration: 45s
settle: 30s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, call_timeout: 300ms, patience: 25s, age_max: 10s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {every: 5s, for: 4s, times: 3, partition: {groups: [[n3], [n1]]}}
  - {at: 5500ms, for: 3s, crash: {nodes: n2}}
  - {at: 10500ms, for: 3s, crash: {nodes: n2}}
expect: pass
