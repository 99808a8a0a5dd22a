# yaml-language-server: $schema=../schema.json
# Each seed draws a protocol with its settings, the behaviour of one Byzantine party, and a scheduler.
# The Byzantine party keeps taking part, so three parties can leave the fourth behind. Decisions spread late.
# Expected: pass.
version: 1
name: bft-swarm-stragglers
about: View changes with a lagging party under a random adversary.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: vaba, instances: 4, buffer_quota: 64, debug_events: true}}
network: {latency: {lognormal: {median: 1ms, p99: 4ms}}}
faults:
  - {at: 0s, byzantine: {nodes: random:1, silent: {}}}
  - {at: 0s, schedule: {random: {}}}
  - {at: 0s, schedule: {own: {name: bft/decided-isolating}}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters:
      - {protocol: vaba, instances: 4, buffer_quota: 64}
      - {protocol: vaba, instances: 4, buffer_quota: 64}
      - {protocol: smvba, instances: 4, buffer_quota: 64}
    systems.abc.parameters.debug_events: [true]
    systems.abc.parameters.spread: [0ms, 20ms]
    faults.0:
      - {at: 0s, byzantine: {nodes: random:1, own: {name: bft/unbound}}}
      - {at: 0s, byzantine: {nodes: random:1, own: {name: bft/unbound}}}
      - {at: 0s, byzantine: {nodes: random:1, own: {name: bft/stubborn}}}
      - {at: 0s, for: 15ms, byzantine: {nodes: random:1, flood: {types: [PbSend], to: n2, field: stage, copies: 300}}}
    faults.1.schedule:
      - {own: {name: bft/straggler}}
      - {own: {name: bft/straggler}}
      - {own: {name: bft/late-multicasts}}
expect: pass
