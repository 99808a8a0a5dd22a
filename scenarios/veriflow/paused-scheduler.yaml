# yaml-language-server: $schema=../schema.json
# The leaders are paused for longer than their lease, so other replicas lead when they resume.
# Expected: pass.
version: 1
name: veriflow-paused-scheduler
about: A leader that sleeps longer than its lease.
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
  - {every: 4s, for: 3500ms, times: 3, pause: {nodes: "role:scheduler"}}
  - {every: 5s, for: 3500ms, times: 2, pause: {nodes: "role:controller"}}
expect: pass
