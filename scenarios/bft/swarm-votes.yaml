# yaml-language-server: $schema=../schema.json
# Few parties propose 1, so agreements take several rounds. The Byzantine party signs votes that it cannot justify.
# Expected: pass.
version: 1
name: bft-swarm-votes
about: Validated binary agreement against unjustified votes.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: abba, instances: 10, inputs: lone, debug_events: true}}
network: {latency: {lognormal: {median: 1ms, p99: 4ms}}}
faults:
  - {at: 0s, byzantine: {nodes: random:1, own: {name: bft/flips}}}
  - {at: 0s, schedule: {random: {}}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters.spread: [0ms, 5ms, 20ms]
    faults.1.schedule:
      - {own: {name: bft/straggler}}
      - {own: {name: bft/late-multicasts}}
      - {random: {}}
      - {sees: all, own: {name: bft/abba-splitter}}
expect: pass
