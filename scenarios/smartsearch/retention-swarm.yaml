# yaml-language-server: $schema=../schema.json
# The log drops records before workers and the replica of the index have read them. The sweeper queues lost documents
# again after `stuck`, and the replica reads the database. Only searches continue while the run settles.
# Expected: pass.
version: 1
name: smartsearch-retention-swarm
about: The pipeline on a log with short retention, under a mixture of faults.
seed: 1
duration: 13s
settle: 10s
systems:
  search:
    model: smartsearch
    nodes: 11
    parameters: {flush: each, fetch_wait: 200ms, replica_lag: 500ms, group_session: 600ms, lease: 600ms, retry_first: 50ms, retry_cap: 200ms, relay_poll: 100ms, embed_first: 20ms, embed_timeout: 400ms, partitions: 1, paragraphs: 1, index: replica, stuck: 1s, reset: earliest}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  loss: 0.1%
workload:
  - {system: search, clients: 3, rate: 12/s, keys: 4, mix: {submit: 1}, timeout: 1s, until: 3s}
  - {system: search, clients: 1, rate: 3/s, keys: 4, mix: {search: 1}, timeout: 1s}
  - {system: search, operations: [{at: 1500ms, client: c5, reindex: 2}, {at: 1700ms, client: c5, reindex: 3}]}
nemesis:
  every: {exponential: 300ms}
  for: 100ms..2s
  kinds: {partition: 3, crash: 4, pause: 3, clock: 1, link: 2, hold: 3}
  max_down: 6
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    nemesis.every: [{exponential: 300ms}, {exponential: 1s}]
    faults:  # some seeds keep one kind of reader from the log while the rest of the pipeline works
      - []
      - [{every: {exponential: 500ms}, for: 500ms..3s, partition: {groups: ["role:api", "role:broker"]}}]
      - [{every: {exponential: 500ms}, for: 500ms..3s, partition: {groups: ["role:worker", "role:broker"]}}]
  parameters:
    search: {segment_records: [1, 4], retention_age: [20ms, 300ms], in_flight: [1, 3], results: [5, 100]}
expect: pass
