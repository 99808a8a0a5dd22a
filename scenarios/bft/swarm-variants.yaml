# yaml-language-server: $schema=../schema.json
# Each seed draws a building block on its own or a variant of Prioritized-MVBA, and a group of four to seven parties.
# With five and six parties, the thresholds n - f, 2f + 1 and (n + f + 1) / 2 differ. Seven parties tolerate two faults.
# Expected: pass.
version: 1
name: bft-swarm-variants
about: Building blocks, protocol variants and larger groups under a random adversary.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 5, parameters: {protocol: abba, instances: 2, debug_events: true}}
network: {latency: {lognormal: {median: 1ms, p99: 4ms}}}
faults:
  - {at: 0s, byzantine: {nodes: random:1, silent: {}}}
  - {at: 0s, schedule: {random: {}}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters:
      - {protocol: provable, stages: 3}
      - {protocol: consistent, instances: 2}
      - {protocol: coin, instances: 2}
      - {protocol: rbc, instances: 7}
      - {protocol: abba, instances: 3, inputs: lone}
      - {protocol: bca, instances: 2, inputs: split}
      - {protocol: vaba}
      - {protocol: smvba, shortcut: false}
      - {protocol: ckps}
      - {protocol: pmvba, instances: 2, votes: digest, permute: all}
      - {protocol: pmvba, instances: 2, own_proof: on-receipt, k1: q}
    systems.abc.parameters.debug_events: [true]
    systems.abc.parameters.spread: [0ms, 20ms]
    systems.abc.nodes: [4, 5, 6, 7]
    faults.0.byzantine:
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, equivocate: {}}
      - {nodes: random:1, own: {name: bft/selective}}
      - {nodes: random:1, own: {name: bft/bad-value}}
      - {nodes: random:1, own: {name: bft/tampers}}
      - {nodes: random:1, own: {name: bft/flips}}
    faults.1.schedule:
      - {own: {name: bft/straggler}}
      - {own: {name: bft/late-multicasts}}
      - {random: {}}
expect: pass
