# yaml-language-server: $schema=../schema.json
# One shop has few customers, who often cancel. Each seed also draws one more fault: a crash right after one kind
# of record, old copies of messages, or a provider whose replies are late.
# Expected: pass.
version: 1
name: gandom-orders-swarm
about: Short runs of one shop, with races between payment, cancellation and expiry.
seed: 1
duration: 16s
settle: 2s
systems:
  bakery:
    model: gandom
    nodes: 5
    parameters: {admins: 2, scanners: 0, opening: 60, low: 8, tick: 300ms, poll: 3s, retry_cap: 1s, webhook_cap: 2s, webhook_doubled: 20%, feed_every: 4s}
network:
  latency: {lognormal: {median: 5ms, p99: 40ms}}
workload:
  - {clients: 4, rate: 20/s, keys: 1, mix: {order: 1, cancel: 3}, timeout: 3s, until: 12s}
nemesis:
  every: {exponential: 2s}
  for: 20ms..4s
  kinds: {partition: 1, crash: 2, link: 2, hold: 3}
  max_down: 5
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    workload.0.mix: [{order: 1, cancel: 3}, {order: 1, cancel: 3}, {order: 3, cancel: 1}]
    workload.0.clients: [1, 5, 5]
    faults:
      - [{at: 0s, link: {from: all, to: all, replay: 60%, age: {exponential: 4s}}}]
      - [{at: 0s, link: {from: "role:admin", to: all, replay: 100%, age: {exponential: 4s}}}]
      - [{every: 5s, for: 2s..4s, hold: {from: "role:provider", to: all}}]
      - [{after: TransactionCommitted, times: 200, for: 1ms..20ms, crash: {nodes: "role:shop"}}]
      # A restart repeats these events, so more than one crash would only make a crash loop.
      - [{after: CancelRaceLost, times: 1, for: 1ms..200ms, crash: {nodes: "role:shop"}}]
      - [{after: Charged, times: 1, for: 1ms..200ms, crash: {nodes: "role:provider"}}]
  parameters:
    bakery:
      expiry: [1s, 900s]
      process: [10ms..100ms, 50ms..4s, 2s..4s]
      slow: [100ms..1s, 2s..4s]
      bad_cards: [0%, 60%]
      errors_500: [0%, 30%]
expect: pass
