# yaml-language-server: $schema=../../schema.json
# A shop without polling crashes just after it has acknowledged a webhook.
# Expected: a webhook that was acknowledged before it was durable is lost.
version: 1
name: gandom-webhooks-alone
about: A crash after 2xx.
seed: 7
duration: 50s
settle: 30s
systems:
  bakery: {model: gandom, nodes: 4, mutant: answers-first, parameters: {admins: 1, scanners: 0, poll: 0s, expiry: 60s, webhook_cap: 2s, webhook_delay: 20ms..500ms, retry_cap: 2s}}
network:
  latency: {lognormal: {median: 5ms, p99: 40ms}}
workload:
  - {system: bakery, clients: 4, rate: 3/s, keys: 3, mix: {order: 1}, timeout: 5s}
faults:
  - {every: 700ms, for: 150ms, crash: {nodes: n2, disk: keep}}
expect: {violates: webhooks-once}
