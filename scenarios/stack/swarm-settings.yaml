# yaml-language-server: $schema=../schema.json
# Each seed draws settings that can hide a bug: the clients' timeouts, Veriflow's resync (up to Kubernetes' ten minutes), how
# often questions repeat, and whether journals are compacted. In some seeds VeriStore has no quorum for most of a minute.
# Expected: pass, whatever the seed.
version: 1
name: stack-swarm-settings
about: Random faults under settings from the whole range.
seed: 1
duration: 15s
settle: 0s
systems:
  stack:
    model: stack
    parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s, retention: 10s}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 30/m, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 2, rate: 1/s, keys: 2, mix: {ask: 1}, timeout: 5s}
  - {clients: 2, rate: 30/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 3s, for: 100ms, crash: {nodes: [n1, n2]}}
  - {every: {exponential: 5s}, for: 200ms, crash: {nodes: "role:veriflow/checkpoints"}}
nemesis:
  every: {exponential: 3s}
  for: 200ms..2s
  kinds: {partition: 3, crash: 3, pause: 2, link: 2, clock: 1}
  max_down: 3
  swarm: true
  choose:
    duration: [15s, 15s, 55s]
    faults.0.for: [100ms, 100ms, 50s]
    workload.0.timeout: [1s, 3s, 60s]
    workload.1.timeout: [2s, 5s, 60s]
    workload.2.timeout: [9s, 60s]
  parameters:
    stack:
      service_state: [veristore, veristore, local]
      questions: [0, 1, 3]
      retrieval_ttl: [500ms, 4s]
      cluster.resync: [3s, 10m]
      flow.compact_every: [0, 5, 50]
expect: pass
