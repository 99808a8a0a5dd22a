# yaml-language-server: $schema=../schema.json
# Each seed draws a protocol with its settings, and a scheduler. The Byzantine party alters single fields and keeps the signatures.
# Expected: pass.
version: 1
name: bft-swarm-tampering
about: The protocols with certificates, against signatures that do not cover their content.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: pmvba, instances: 6, debug_events: true}}
network: {latency: {lognormal: {median: 1ms, p99: 4ms}}}
faults:
  - {at: 0s, byzantine: {nodes: random:1, own: {name: bft/tampers}}}
  - {at: 0s, schedule: {rushing: {}}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters:
      - {protocol: pmvba, instances: 6}
      - {protocol: pmvba, instances: 6}
      - {protocol: pmvba, instances: 6, recommend: digest}
      - {protocol: ckps, instances: 3}
      - {protocol: vaba, instances: 3}
      - {protocol: smvba, instances: 4}
      - {protocol: smvba, instances: 4, shortcut: false}
      - {protocol: abba, instances: 6, inputs: split}
    systems.abc.parameters.debug_events: [true]
    systems.abc.parameters.certificates: [threshold, threshold, multisig]
    faults.1.schedule:
      - {rushing: {}}
      - {rushing: {}}
      - {own: {name: bft/straggler}}
expect: pass
