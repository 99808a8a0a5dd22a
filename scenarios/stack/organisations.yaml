# yaml-language-server: $schema=../schema.json
# Four organisations store batches of documents and agree on their digests with Prioritized-MVBA, without any fault.
# Expected: pass.
version: 1
name: stack-organisations
about: Documents are anchored in a ledger that four organisations share.
seed: 1
duration: 21s
settle: 19s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, flow: {patience: 12s}, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
expect: pass
