# yaml-language-server: $schema=../schema.json
# Each seed draws a protocol with its settings, the behaviour of one Byzantine party, and a scheduler.
# Expected: pass.
version: 1
name: bft-swarm-candidates
about: CKPS01 and Prioritized-MVBA under a random adversary.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: ckps, instances: 3, debug_events: true}}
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
      - {protocol: ckps, instances: 4}
      - {protocol: pmvba, instances: 4}
      - {protocol: pmvba, instances: 4, recommend: digest}
    systems.abc.parameters.debug_events: [true]
    systems.abc.parameters.spread: [0ms, 20ms]
    systems.abc.parameters.certificates: [threshold, multisig]
    systems.abc.nodes: [4, 4, 4, 5]  # with five parties, n - f exceeds 2f + 1
    faults.0.byzantine:
      - {nodes: random:1, silent: {}}
      - {nodes: n1, silent: {to: n3}}  # n3 must fetch the value of n1 from the others
      - {nodes: n4, silent: {to: n2}}
      - {nodes: random:1, withhold: {}}
      - {nodes: random:1, equivocate: {}}
      - {nodes: random:1, twin: {}}
      - {nodes: random:1, mutate: {chance: 30%, limit: 500}}
      - {nodes: random:1, replay: {chance: 30%}}
      - {nodes: random:1, own: {name: bft/selective}}
      - {nodes: random:1, forged: {}}
      - {nodes: random:1, duplicate-signers: {}}
      - {nodes: random:1, empty-certificate: {}}
      - {nodes: random:1, mutate: {}, replay: {instance: other}}
      - {nodes: random:1, own: {name: bft/denies}}
      - {nodes: random:1, own: {name: bft/double}}
      - {nodes: random:1, own: {name: bft/hoards}}
      - {nodes: random:1, own: {name: bft/bad-value}}
      - {nodes: random:1, own: {name: bft/bad-value}}
      - {nodes: random:1, own: {name: bft/bad-value}}
      - {nodes: random:1, own: {name: bft/asks, with: {times: 1}}}
      - {nodes: random:1, own: {name: bft/tampers}}
      - {nodes: random:1, own: {name: bft/flips}}
    faults.1.schedule:
      - {own: {name: bft/straggler}}
      - {own: {name: bft/late-multicasts}}
      - {random: {}}
      - {rushing: {}}
      - {sees: all, own: {name: bft/late-proofs}}
expect: pass
