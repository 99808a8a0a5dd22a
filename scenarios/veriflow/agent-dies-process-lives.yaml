# yaml-language-server: $schema=../schema.json
# Agents crash and restart, some before and some after their nodes are declared lost.
# Expected: pass.
version: 1
name: veriflow-agent-dies-process-lives
about: Agents die, their processes live on.
seed: 1
duration: 45s
settle: 30s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, work: 1s..5s, patience: 25s, age_max: 10s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {every: 3s, for: 300ms..9s, times: 5, crash: {nodes: "role:agent"}}
expect: pass
