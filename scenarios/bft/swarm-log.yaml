# yaml-language-server: $schema=../schema.json
# Any number of parties crash and replay their journals while clients use the replicated log.
# Expected: pass.
version: 1
name: bft-swarm-log
about: The replicated log under random crashes and network faults.
seed: 1
duration: 3500ms
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: smvba, service: log, reliable: true, durable: true, debug_events: true}}
network: {latency: {lognormal: {median: 3ms, p99: 12ms}}}
workload:
  - {system: abc, clients: 3, rate: 25/s, keys: 1, mix: {get: 2, put: 2, cas: 1}, timeout: 1s, until: 300ms}
nemesis:
  every: {exponential: 80ms}
  for: 5ms..300ms
  kinds: {crash: 4, partition: 1, link: 2}
  max_down: 4
  swarm: true
  choose:
    systems.abc.parameters.protocol: [smvba, smvba, pmvba, vaba, ckps]
    faults:
      - []
      - []
      - [{at: 0s, byzantine: {nodes: random:1, own: {name: bft/tampers}}}]
      - [{at: 0s, byzantine: {nodes: random:1, mutate: {types: [Reply], chance: 100%}}}]
checks:
  - linearizable
expect: pass
