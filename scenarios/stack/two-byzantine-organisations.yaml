# yaml-language-server: $schema=../schema.json
# Two of four anchors are Byzantine throughout the fault phase, one more than the protocol tolerates. The ledger stalls,
# but gets no wrong entry.
# Expected: violates ledger-progress.
version: 1
name: stack-two-byzantine-organisations
about: Two of four organisations are Byzantine.
seed: 1
duration: 16s
settle: 10s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 200ms, for: 15s, byzantine: {nodes: [n23, n27], equivocate: {}, mutate: {}, own: {name: stack/impostor}}}
expect: {violates: ledger-progress}
