# yaml-language-server: $schema=../../schema.json
# One organisation's anchor proposes entries of earlier epochs again.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-replayed-entry
about: A Byzantine anchor proposes old entries.
seed: 1
duration: 7s
settle: 1s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 3/s, keys: 4, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 0s, byzantine: {nodes: n23, own: {name: bft/old-value}}}
expect: pass
