# yaml-language-server: $schema=../schema.json
# All clocks are off by seconds, drift and jump. Each control loop times leases on its own clock.
# Expected: pass.
version: 1
name: veriflow-clock-leases
about: Clocks that are wrong.
seed: 1
duration: 45s
settle: 30s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, patience: 25s, age_max: 10s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines:
  clock: {offset: 10s, drift: 200ppm}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {every: 3s, for: 1s..4s, times: 4, clock: {nodes: random:4, drift: 300ppm}}
expect: pass
