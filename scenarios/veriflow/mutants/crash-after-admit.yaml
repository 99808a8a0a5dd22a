# yaml-language-server: $schema=../../schema.json
# The scheduler crashes just after it has admitted a job.
# Expected: pass.
version: 1
name: veriflow-crash-after-admit
about: The scheduler crashes after an admission.
seed: 1
duration: 50s
settle: 35s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, patience: 28s, age_max: 10s, leader: 600ms}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {after: Admitted, for: 50ms..300ms, times: 20, crash: {nodes: "role:scheduler"}}
checks:
  - sometimes: crash_between_admit_and_bind
expect: pass
