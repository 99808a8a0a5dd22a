# yaml-language-server: $schema=../schema.json
# Random faults hit the stack and its four organisations. In most seeds one anchor is Byzantine.
# Expected: pass, whatever the seed.
version: 1
name: stack-swarm-organisations
about: Random faults around the ledger that organisations share.
seed: 1
duration: 25s
settle: 19s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, flow: {patience: 12s}, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 2/s, keys: 4, mix: {submit: 1}, timeout: 3s, until: 6s}
nemesis:
  every: {exponential: 1s}
  for: 50ms..2s
  kinds: {partition: 3, crash: 3, pause: 2, link: 2, clock: 1}
  max_down: 2
  aimed: 50%
  swarm: true
  choose:
    workload.0.timeout: [1s, 3s, 30s]
    faults:
      - [{every: {exponential: 2s}, for: 50ms..1s, crash: {nodes: n27}}]
      - [{at: 0s, byzantine: {nodes: n23, own: {name: bft/old-value}}}]
      - [{at: 0s, byzantine: {nodes: n31, own: {name: bft/old-value}, rush: {}}}]
      - [{at: 0s, byzantine: {nodes: n23, equivocate: {}, mutate: {}, replay: {}, own: {name: stack/impostor}}}]
expect: pass
