# yaml-language-server: $schema=../schema.json
# The log alone, with appends left in the page cache. With min_isr 2 it must survive one broker that loses
# records, so only n2 crashes. All other faults are drawn for every seed.
# Expected: pass.
version: 1
name: smartsearch-log-only-page-cache-swarm
about: The log without syncs, while one broker loses power again and again.
seed: 1
duration: 4s
settle: 0s
systems:
  log:
    model: smartsearch
    nodes: 5
    parameters: {only_log: true, fetch_wait: 100ms, replica_lag: 300ms, broker_session: 250ms, request_timeout: 200ms, group_session: 450ms, flush: none}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  loss: 0.1%
workload:
  - {system: log, clients: 4, rate: 40/s, keys: 4, mix: {append: 3, read: 1}, timeout: 300ms}
faults:
  - {every: {exponential: 500ms}, for: 5ms..100ms, crash: {nodes: n2}}
  - {every: 700ms, for: 1ms, hold: {messages: AlterIsr}}  # some seeds deliver proposals after the next crash
nemesis:
  every: {exponential: 150ms}
  for: 20ms..1500ms
  kinds: {partition: 3, pause: 2, link: 3, hold: 4}
  max_down: 5
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    faults.0.crash.disk: [lose-unsynced, torn, reordered, wipe]
    faults.1.for: [1ms, 400ms]
  parameters:
    log: {partitions: [1, 2], replica_lag: [300ms, 2s], segment_records: [64, 4], fetch_max: [50, 2]}
checks:
  - linearizable: {budget: 3000}
expect: pass
