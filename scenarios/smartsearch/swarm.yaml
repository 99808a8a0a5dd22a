# yaml-language-server: $schema=../schema.json
# The whole pipeline under crashes, partitions, pauses, bad links and bad clocks, on any server. Every append is synced,
# so any number of brokers may crash. An operator asks for a new version of the embedding twice. Another one appends an
# undecodable record, revives dead documents or replays the log.
# Expected: pass.
version: 1
name: smartsearch-swarm
about: A mixture of faults drawn for every seed.
seed: 1
duration: 13s
settle: 0s
systems:
  search:
    model: smartsearch
    nodes: 12
    parameters: {flush: each, fetch_wait: 200ms, replica_lag: 500ms, group_session: 600ms, lease: 600ms, retry_first: 50ms, retry_cap: 200ms, relay_poll: 100ms, embed_first: 20ms, embed_timeout: 400ms, partitions: 2}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  loss: 0.1%
workload:
  - {system: search, clients: 3, rate: 12/s, keys: 4, mix: {submit: 4, status: 1, search: 2}, timeout: 1s, until: 4s}
  - {system: search, clients: 1, rate: 3/s, keys: 4, mix: {search: 1}, timeout: 1s}
  - {system: search, operations: [{at: 1500ms, client: c5, reindex: 2}, {at: 2500ms, client: c5, reindex: 3}]}
  - {system: search, timeout: 1s, operations: [{at: 1s, client: c6, garbage: 0}]}
nemesis:
  every: {exponential: 200ms}
  for: 20ms..2s
  kinds: {partition: 3, crash: 4, pause: 3, clock: 1, link: 2, hold: 3}
  max_down: 6
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    duration: [4s, 13s]
    settle: [9500ms]  # left out of the short runs, where it does not fit
    workload.0.until: [4s, 4s, 4s, 13s]
    workload.3.operations:
      - [{at: 1s, client: c6, garbage: 0}]
      - [{at: 2s, client: c6, revive: 0}, {at: 3s, client: c6, revive: 0}]
      - [{at: 1500ms, client: c6, replay: 0}]
    faults:  # more faults for one role
      - []
      - [{every: {exponential: 700ms}, for: 5ms..100ms, crash: {nodes: "role:database", disk: lose-unsynced}}]
      - [{after: Claimed, times: 3, for: 700ms..1500ms, pause: {nodes: n11}}]
      - [{after: Claimed, times: 1, crash: {nodes: n11, restart: never}}, {at: 2s, crash: {nodes: n8, restart: never}}]  # a worker and a relay
  parameters:
    search:
      in_flight: [1, 3]
      stuck: [2s, 3600s]
      relay_lease: [1s, 300ms]
      index: [inline, replica]
      paragraphs: [1, 2, 8]
      poison: [0, 15]
      attempts_max: [1, 3, 6]
      backlog_max: [1000, 1000, 5]
      results: [5, 100]
expect: pass
