# yaml-language-server: $schema=../schema.json
# A third of the watch events are lost, and some arrive twice or out of order.
# Expected: pass.
version: 1
name: veriflow-lost-watch
about: Watch events are lost, late and duplicated.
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
  - {at: 1s, for: 12s, link: {from: [n2, n3], to: [n4, n5, n6, n7], loss: 30%, duplicate: 20%, reorder: 20%}}
expect: pass
