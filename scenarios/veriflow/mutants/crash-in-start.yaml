# yaml-language-server: $schema=../../schema.json
# Agents crash just after something was bound, and are back at once.
# Expected: pass.
version: 1
name: veriflow-crash-in-start
about: Agents crash while gangs start.
seed: 1
duration: 45s
settle: 30s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, members: 2, gpus: 4, patience: 25s, age_max: 10s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {after: AttemptState, for: 20ms..60ms, times: 60, crash: {nodes: [n9, n11, n13, n15]}}
expect: pass
