# yaml-language-server: $schema=../schema.json
# Clients read the shared ledger while one anchor lies. A storage replica loses its disk, and random faults follow.
# Expected: pass, whatever the seed.
version: 3
name: stack-swarm-readers
about: Clients read the ledger under a Byzantine anchor, a wiped replica and random faults.
seed: 1
duration: 25s
settle: 19s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, flow: {patience: 12s}, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 2/s, keys: 4, mix: {submit: 1}, timeout: 3s, until: 6s}
faults:
  - {at: 0s, byzantine: {nodes: "role:org-1/anchor", equivocate: {}, mutate: {}, replay: {}}}
  - {at: 2s, for: 100ms, crash: {nodes: "role:veristore/leader", disk: wipe}}
nemesis:
  every: {exponential: 1s}
  for: 50ms..2s
  kinds: {partition: 3, crash: 3, pause: 2, link: 2}
  max_down: 2
  aimed: 50%
  swarm: true
  choose:
    faults.1.crash.nodes: ["role:veristore/leader", "role:org-2/leader"]
checks: [linearizable]
expect: pass
