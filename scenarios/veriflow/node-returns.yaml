# yaml-language-server: $schema=../schema.json
# The agent of the busiest node is down until the node is declared lost. The runtime and its processes keep running.
# Expected: pass.
version: 1
name: veriflow-node-returns
about: A node that was lost comes back with its processes.
seed: 1
duration: 72s
settle: 57s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, work: 3s..8s, patience: 48s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 1.5/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
faults:
  - {at: 5s, for: 8s, crash: {nodes: [n9, n11]}}
checks:
  - sometimes: node_lost_then_back
expect: pass
