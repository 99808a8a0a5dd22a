# yaml-language-server: $schema=../schema.json
# Only ten revisions are kept. The control loops are cut off for longer than that and must list again.
# Expected: pass.
version: 1
name: veriflow-gone
about: Watches crash behind the retained history.
seed: 1
duration: 45s
settle: 30s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, history: 10, patience: 25s, age_max: 10s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {every: 2500ms, for: 1200ms, times: 5, partition: {groups: [["role:controller"], [n2, n3]]}}
  - {every: 3s, for: 1s, times: 4, partition: {groups: [["role:scheduler"], [n2, n3]]}}
checks:
  - sometimes: relisted_after_gone
expect: pass
