# yaml-language-server: $schema=../schema.json
# The store loses unsynced writes every few seconds while jobs come in.
# Expected: pass.
version: 1
name: veriflow-store-restart
about: The store loses power under load.
seed: 1
duration: 45s
settle: 30s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, patience: 25s, age_max: 10s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {every: 2s, for: 200ms..800ms, times: 6, crash: {nodes: n1, disk: torn}}
  - {at: 4s, for: 3s, disk: {nodes: n1, slow: 50}}
expect: pass
