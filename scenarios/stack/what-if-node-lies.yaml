# yaml-language-server: $schema=../schema.json
# The anchor of one of four organisations offers forged batches in the names of the others.
# It answers a question in docs/failures.md.
# Expected: pass.
version: 1
name: stack-what-if-node-lies
about: A Byzantine organisation forges ledger entries.
seed: 1
duration: 22s
settle: 19s
stop: violation
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 1/s, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 2, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 0s, for: 3s, byzantine: {nodes: n33, own: {name: stack/impostor}}}
expect: pass
