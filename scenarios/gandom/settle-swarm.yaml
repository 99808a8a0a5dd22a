# yaml-language-server: $schema=../schema.json
# A few busy seconds with faults leave work unfinished: payments, refunds, webhooks, scans and missing items. Every run
# then settles without load, long enough for all deadlines of the liveness checks.
# Expected: pass.
version: 1
name: gandom-settle-swarm
about: Short bursts of work and faults, each followed by a long rest.
seed: 1
duration: 86s
settle: 80s
systems:
  bakery:
    model: gandom
    nodes: 6
    parameters: {admins: 1, scanners: 2, prices: [115, 240], sync: 2s, contact: 2500ms, tick: 500ms, feed_every: 4s, retry_cap: 1s, call_timeout: 500ms, webhook_cap: 1s, webhook_delay: 20ms..2s, slow: 500ms..3s, double_click: 30%, double_scan: 30%}
network:
  latency: {lognormal: {median: 5ms, p99: 40ms}}
workload:
  - {clients: 6, rate: 8/s, keys: 2, mix: {order: 3, cancel: 1}, timeout: 2s, until: 6s}
  - {clients: 3, rate: 4/s, keys: 2, mix: {count: 4, serve: 2, reject: 2, sell: 1}, timeout: 2s, until: 6s}
  - {clients: 2, rate: 1/s, keys: 2, mix: {deliver: 3, load: 1}, timeout: 2s, until: 4s}
  - {timeout: 2s, operations: [{at: 5s, client: c12, count: [k0, 0]}]}
nemesis:
  every: {exponential: 1s}
  for: 20ms..4s
  kinds: {partition: 2, crash: 4, link: 1, hold: 2}
  max_down: 6
  swarm: true
  aimed: 50%
  choose:
    systems.bakery.nodes: [6, 7]
    faults:
      - []
      - [{at: 4s, for: 100ms..1s, crash: {nodes: "role:provider"}}]
      - [{at: 5s, for: 100ms..900ms, crash: {nodes: ["role:office", "role:shop"]}}]
      - [{at: 1s, for: 3s, clock: {nodes: "role:provider", jump: 1h}}]
      - [{at: 0s, for: 6s, link: {from: all, to: all, replay: 60%, age: {exponential: 1s}}}]
  parameters:
    bakery:
      stock: [escrow, escrow, central]
      opening: [8, 30]
      low: [3, 8]
      expiry: [2s, 900s]
      poll: [2s, 2s, 0s]
      webhook_lost: [0%, 70%]
      errors_500: [0%, 40%]
      bad_cards: [0%, 50%]
expect: pass
