# yaml-language-server: $schema=../schema.json
# One party hears nothing while the others decide more epochs than its window of 64 holds. It then catches up from
# their retransmissions.
# Expected: pass.
version: 1
name: bft-swarm-lag
about: A party of the replicated log falls behind by more than its window.
seed: 1
duration: 3500ms
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: smvba, service: log, reliable: true, resend: 250ms, debug_events: true}}
network: {latency: {lognormal: {median: 50us, p99: 150us}}}
workload:
  - {system: abc, clients: 1, rate: 220/s, keys: 1, mix: {get: 1, put: 1}, timeout: 1s, until: 400ms}
faults:
  - {at: 0s, link: {from: [n1, n2, n3], to: n4, both: false, loss: 100%}}
nemesis:
  every: {exponential: 300ms}
  for: 1ms..5ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters.protocol: [smvba, smvba, pmvba, vaba, ckps]
checks:
  - linearizable
expect: pass
