# yaml-language-server: $schema=../schema.json
# Random faults hit the stack while the logs in VeriStore are compacted often. Each seed also restarts one service with an empty disk
# (the router n20, Veriflow's store n21 or its checkpoint server n25), and drops or delays their messages to and from VeriStore.
# Expected: pass, whatever the seed.
version: 1
name: stack-swarm-state
about: Random faults around the state that services keep in VeriStore.
seed: 1
duration: 33s
settle: 23s
systems:
  stack:
    model: stack
    parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}, cluster: {compact: 10, history: 10}, serving: {snapshot_every: 3}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 2, mix: {ask: 1}, timeout: 5s}
  - {clients: 2, rate: 30/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {every: {exponential: 2s}, for: 200ms, crash: {nodes: n21, disk: wipe}}
  - {every: {exponential: 3s}, for: 1500ms, link: {from: [n20, n21, n25], to: [n1, n2, n3], loss: 60%, duplicate: 20%, reorder: 50%, latency: 1ms}}
nemesis:
  every: {exponential: 1s}
  for: 200ms..2s
  kinds: {partition: 3, crash: 3, pause: 2, link: 2, clock: 1}
  max_down: 3
  aimed: 50%
  swarm: true
  parameters:
    stack: {store.snapshot_every: [50, 500], gather: [0s, 25ms], cluster.compact: [10, 120]}
  choose:
    faults.0.crash.nodes: [n20, n21, n25]
    faults.1.link.loss: [0%, 60%]
    faults.1.link.latency: [1ms, 600ms]
expect: pass
