# yaml-language-server: $schema=../schema.json
# One organisation's anchor equivocates, corrupts and replays messages, and forges offers.
# Expected: pass. The three honest organisations agree on one ledger without forged entries.
version: 1
name: stack-byzantine-organisation
about: One of four organisations is Byzantine.
seed: 1
duration: 24s
settle: 19s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, flow: {patience: 12s}, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 500ms, for: 4s, byzantine: {nodes: n23, equivocate: {}, mutate: {}, replay: {}, own: {name: stack/impostor}}}
expect: pass
