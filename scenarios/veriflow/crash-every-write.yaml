# yaml-language-server: $schema=../schema.json
# The leader crashes after every few writes, for three hundred writes.
# Expected: pass.
version: 1
name: veriflow-crash-every-write
about: A crash of the writing loop after every write.
seed: 1
duration: 60s
settle: 35s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, patience: 28s, age_max: 10s, leader: 600ms}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 2/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {after: Admitted, for: 50ms..200ms, times: 30, crash: {nodes: "role:scheduler"}}
  - {after: ObjectWritten, for: 50ms..200ms, times: 150, crash: {nodes: "role:scheduler"}}
  - {after: ObjectWritten, for: 50ms..200ms, times: 150, crash: {nodes: "role:controller"}}
checks:
  - sometimes: crash_between_admit_and_bind
expect: pass
