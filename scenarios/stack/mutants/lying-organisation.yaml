# yaml-language-server: $schema=../../schema.json
# One organisation's anchor offers forged batches in the names of the others.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-lying-organisation
about: One organisation impersonates the others.
seed: 1
duration: 7s
settle: 1s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 3/s, keys: 2, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 0s, byzantine: {nodes: n23, own: {name: stack/impostor}}}
expect: pass
