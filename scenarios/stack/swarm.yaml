# yaml-language-server: $schema=../schema.json
# Each seed draws its own mixture of faults for all layers of the small stack.
# Expected: pass, whatever the seed.
version: 1
name: stack-swarm
about: Random faults in every layer.
seed: 1
duration: 29s
settle: 19s
systems:
  stack:
    model: stack
    parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}, search: {lease: 1500ms, retry_cap: 3s, stuck: 3s, group_session: 900ms}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 24/m, keys: 4, mix: {ask: 1}, timeout: 5s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 8s}
nemesis:
  every: {exponential: 1500ms}
  for: 200ms..2s
  kinds: {partition: 3, crash: 3, pause: 2, link: 2, clock: 1}
  max_down: 1
  swarm: true
expect: pass
