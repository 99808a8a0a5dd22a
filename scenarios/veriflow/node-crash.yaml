# yaml-language-server: $schema=../schema.json
# The busiest GPU node loses power. Some outages are long enough for it to be declared lost.
# Expected: pass.
version: 1
name: veriflow-node-crash
about: GPU nodes die.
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
  - {every: 4s, for: 500ms..8s, times: 4, crash: {nodes: "role:busy"}}
expect: pass
