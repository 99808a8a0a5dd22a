# yaml-language-server: $schema=../schema.json
# Partitions and crashes outlast the provider's idempotency keys. Every run settles, so that liveness is judged.
# No message is delayed and no clock is set: the shop allows only 1/24 of a key's lifetime for those.
# Expected: pass.
version: 1
name: gandom-outage-swarm
about: Outages of minutes, drawn anew for every seed.
seed: 1
duration: 8m
settle: 4m
systems:
  bakery:
    model: gandom
    nodes: 5
    parameters: {admins: 1, scanners: 1, opening: 30, low: 8, key_ttl: 60s, sync: 15s, contact: 40s, tick: 5s, feed_every: 15s, poll: 15s, retry_cap: 15s, webhook_cap: 30s, errors_500: 20%}
network:
  latency: 5ms
workload:
  - {clients: 3, rate: 0.1/s, keys: 2, mix: {order: 8, cancel: 3, serve: 1, reject: 1, count: 1, deliver: 1, load: 1, collect: 1}, timeout: 3s, until: 4m}
nemesis:
  every: {exponential: 25s}
  for: 10s..3m
  kinds: {partition: 3, crash: 2}
  max_down: 3
  swarm: true
  aimed: 60%
  choose:
    duration: [8m, 10m]
    faults:
      - [{at: 0s, for: 4m, link: {from: all, to: all, loss: 5%}}]
      - [{every: 100s, for: 30s..90s, link: {from: "role:provider", to: all, both: false, loss: 100%}}]
      # This outlasts the five minutes for which a webhook's signature is valid.
      - [{after: Charged, times: 1, for: 6m, link: {from: "role:provider", to: all, both: false, loss: 100%}}]
  parameters:
    bakery: {expiry: [30s, 900s], webhook_lost: [0%, 80%], stock: [escrow, central]}
expect: pass
