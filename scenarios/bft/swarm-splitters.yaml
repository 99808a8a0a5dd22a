# yaml-language-server: $schema=../schema.json
# Each seed draws a protocol with its settings, the behaviour of one Byzantine party, and a scheduler.
# Expected: pass.
version: 1
name: bft-swarm-splitters
about: Liveness attacks on binary agreements by schedulers that watch the coin.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: bca, inputs: split, buffer_quota: 64, debug_events: true}}
network: {latency: 1ms}
faults:
  - {at: 0s, byzantine: {nodes: random:1, silent: {}}}
  - {at: 0s, schedule: {random: {}}}
nemesis:
  every: {exponential: 2s}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters:
      - {protocol: bca, inputs: split, buffer_quota: 64}
      - {protocol: mmr14conf, inputs: split}
      - {protocol: abba, inputs: split}
      - {protocol: abba, inputs: split}
    systems.abc.parameters.debug_events: [true]
    faults.0.byzantine:
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, flood: {types: [Echo3], to: n2, copies: 2200}}
    faults.1.schedule:
      - {sees: all, own: {name: bft/coin-aware-splitter}}
      - {sees: all, own: {name: bft/foreseen-splitter, with: {coin: public}}}
      - {sees: all, own: {name: bft/abba-splitter}}
      - {sees: all, own: {name: bft/abba-splitter, with: {late: true}}}
expect: pass
