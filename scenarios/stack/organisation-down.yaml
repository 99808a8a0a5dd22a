# yaml-language-server: $schema=../schema.json
# The anchor and the Raft group of one organisation are unavailable for a while.
# Expected: pass; the others go on without it.
version: 1
name: stack-organisation-down
about: One of four organisations is unavailable for 4 s.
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
  - {at: 1s, for: 4s, crash: {nodes: [n24, n25, n26, n27]}}
checks:
  - sometimes: entered_without_one
expect: pass
