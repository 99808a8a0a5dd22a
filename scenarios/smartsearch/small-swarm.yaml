# yaml-language-server: $schema=../schema.json
# The pipeline runs on a single broker with short timeouts, so that a short run sees many retries. The database's
# requests and replies are lost or late. The run has no settle phase and tests safety only.
# Expected: pass.
version: 1
name: smartsearch-small-swarm
about: Short runs of the pipeline with lost and late database messages.
seed: 1
duration: 2500ms
settle: 0s
systems:
  search:
    model: smartsearch
    nodes: 10
    parameters: {brokers: 1, replication: 1, min_isr: 1, flush: each, partitions: 2, request_timeout: 80ms, fetch_wait: 50ms, rebalance_delay: 20ms, group_heartbeat: 100ms, group_session: 400ms, lease: 200ms, sweep: 50ms, collect: 100ms, stuck: 400ms, retry_first: 20ms, retry_cap: 50ms, relay_poll: 40ms, relay_lease: 300ms, embed_first: 5ms, embed_mean: 5ms, embed_timeout: 100ms}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {system: search, clients: 3, rate: 15/s, keys: 4, mix: {submit: 3, status: 1, search: 2}, timeout: 300ms}
  - {system: search, timeout: 300ms, operations: [{at: 800ms, client: c4, reindex: 2}, {at: 1200ms, client: c4, revive: 0}, {at: 1400ms, client: c4, reindex: 3}]}
  - {system: search, timeout: 300ms, operations: [{at: 300ms, client: c5, two_tenants: 1}, {at: 1700ms, client: c5, reindex: 2}]}
faults:
  - {at: 50ms, link: {from: "role:database", to: servers, both: false, loss: 10%}}
  - {at: 50ms, straggle: {to: "role:database", share: 50%, max_delay: 1s}}
  - {at: 700ms, for: 1ms, hold: {messages: MarkSent, drop: true}}  # the relay then sends old rows after newer ones
nemesis:
  every: {exponential: 400ms}
  for: 10ms..500ms
  kinds: {partition: 1, crash: 3, pause: 3, hold: 2}
  max_down: 3
  swarm: true
  stragglers: 30%
  aimed: 70%
  choose:
    network.duplicate: [0%, 30%]
    faults.0.link.loss: [1%, 10%, 20%]
    faults.1.straggle.share: [20%, 100%]
    faults.2.for: [1ms, 400ms]
  parameters:
    search:
      in_flight: [1, 3]
      index: [inline, replica]
      paragraphs: [1, 1, 8]
      poison: [0, 20, 60]
      embed_delay: [8500us, 70ms]
      attempts_max: [1, 2, 5, 5]
      backlog_max: [1000, 1000, 4]
      results: [5, 100]
      lease: [200ms, 200ms, 45ms]
      retry_first: [20ms, 50ms]
      retry_cap: [50ms, 400ms]
machines: {restart: 20ms}
expect: pass
