# yaml-language-server: $schema=../schema.json
# The log alone: a short fault phase, then a settle phase. Every append is synced, so any number of brokers may crash at once.
# Some seeds stop the load with the faults, lose a broker or a consumer for good, or have more consumers than partitions.
# Expected: pass.
version: 1
name: smartsearch-log-only-swarm
about: The log alone, a mixture of faults drawn for every seed.
seed: 1
duration: 6500ms
settle: 4s
systems:
  log:
    model: smartsearch
    nodes: 6
    parameters: {only_log: true, fetch_wait: 100ms, replica_lag: 300ms, broker_session: 250ms, request_timeout: 200ms, group_session: 450ms, flush: each}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  loss: 0.1%
workload:
  - {system: log, clients: 3, rate: 20/s, keys: 4, mix: {append: 3, read: 1}, timeout: 1s}
nemesis:
  every: {exponential: 150ms}
  for: 50ms..3s
  kinds: {partition: 4, crash: 4, pause: 2, clock: 1, link: 2, hold: 3}
  max_down: 6
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    duration: [6500ms, 6500ms, 6500ms, 10s]
    workload.0.until: [700ms, 2500ms, 10s]
    nemesis.every: [{exponential: 200ms}, {exponential: 1s}, {exponential: 3s}]
    faults:  # more faults for one role: brokers, the controller, or consumers and their leader
      - []
      - - {at: 2s, crash: {nodes: n3, restart: never}}
        - {at: 2s, for: 500ms..1s, crash: {nodes: n2}}
      - - {at: 1s, crash: {nodes: n3, restart: never}}
        - {every: 1s, for: 200ms..1s, crash: {nodes: n2}}
      - - {at: 2400ms, crash: {nodes: n6, restart: never}}
      - - {every: {exponential: 700ms}, for: 100ms..2s, partition: {isolate: "role:controller"}}
        - {every: {exponential: 700ms}, for: 5ms..500ms, crash: {nodes: "role:controller"}}
      - - {at: 100ms, partition: {groups: [n1, [n2, n3, n4, c1, c2]]}}
        - {every: {exponential: 400ms}, for: 5ms..50ms, crash: {nodes: "role:worker"}}
        - {every: {exponential: 1s}, for: 500ms..1500ms, pause: {nodes: n5}}
  parameters:
    log: {partitions: [1, 2, 4], in_flight: [1, 4], min_isr: [2, 2, 1], segment_records: [64, 4], poll_interval: [15s, 1s], retention_age: [0s, 0s, 300ms]}
checks:
  - linearizable: {budget: 3000}
expect: pass
