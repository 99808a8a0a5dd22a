# yaml-language-server: $schema=../schema.json
# The log alone, in short runs with many failovers and no settle phase. Every append is synced. Most seeds keep records
# for less than a second, so followers, consumers and producers come back to a log that begins later.
# Expected: pass.
version: 1
name: smartsearch-log-only-retention-swarm
about: The log alone, with short retention, under a mixture of faults drawn for every seed.
seed: 1
duration: 4s
settle: 0s
systems:
  log:
    model: smartsearch
    nodes: 6
    parameters: {only_log: true, fetch_wait: 100ms, replica_lag: 300ms, broker_session: 250ms, request_timeout: 200ms, group_session: 450ms, flush: each}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  loss: 0.1%
workload:
  - {system: log, clients: 4, rate: 40/s, keys: 4, mix: {append: 3, read: 1}, timeout: 2s}
nemesis:
  every: {exponential: 150ms}
  for: 20ms..1500ms
  kinds: {partition: 4, crash: 4, pause: 2, clock: 1, link: 2, hold: 3}
  max_down: 6
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    workload.0.timeout: [80ms, 300ms, 3s, 3s]
    workload.0.rate: [40/s, 10/s, 10/s]
    workload.0.until: [1500ms, 4s, 4s]
    network.loss: [0.1%, 3%]
    network.latency: [{lognormal: {median: 500us, p99: 3ms}}, {lognormal: {median: 4ms, p99: 40ms}}]
    nemesis.every: [{exponential: 150ms}, {exponential: 600ms}, {exponential: 2s}]
    # Leaders crash while acknowledgements are lost, or are cut off while all brokers restart. A follower is killed
    # before its sync and then loses power. Brokers learn late of elections.
    faults:
      - []
      - - {every: {exponential: 200ms}, for: 5ms..400ms, crash: {nodes: leader}}
        - {every: {exponential: 500ms}, for: 1s..2s, hold: {to: [c1, c2], messages: Appended, drop: true}}
      - - {every: 900ms, for: 300ms..900ms, partition: {groups: [leader, others]}}
        - {every: {exponential: 2s}, for: 5ms..50ms, crash: {nodes: "role:broker"}}
      - - {every: 600ms, for: 300ms..450ms, partition: {groups: [leader, others]}}
        - {after: Truncated, times: 20, for: 300ms..800ms, hold: {messages: Fetched}}
        - {every: 1100ms, for: 5ms..50ms, crash: {nodes: "role:broker"}}
      - - {after: {event: Replicated, node: n2}, times: 20, for: 5ms, crash: {nodes: n2, disk: keep}}
        - {every: {exponential: 250ms}, for: 5ms, crash: {nodes: n2, disk: lose-unsynced}}
      - - {every: {exponential: 400ms}, for: 5ms..50ms, crash: {nodes: "random:1"}}
        - {every: 500ms, for: 100ms..200ms, hold: {from: n4, to: "random:2"}}
        - {every: {exponential: 600ms}, for: 50ms..150ms, hold: {messages: Fetched}}
        - {every: 700ms, for: 5ms..50ms, crash: {nodes: leader}}
  parameters:
    log:
      partitions: [1, 2]
      in_flight: [1, 4]
      min_isr: [2, 1]
      segment_records: [1, 1, 1, 4]
      retention_age: [0s, 20ms, 500ms]
      retention_bytes: [0B, 10B]
      reset: [error, earliest]
      fetch_max: [50, 2]
checks:
  - linearizable: {budget: 10000}
expect: pass
