# yaml-language-server: $schema=../../schema.json
# Documents are promised a place in a batch of the shared ledger, and then no more documents come.
# Expected: pass; a mutant is planted by the test.
version: 3
name: stack-promised-batches
about: Without faults, every promised batch must enter the ledger.
seed: 1
duration: 24s
settle: 23s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, flow: {patience: 12s}, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network: {latency: 1ms}
workload: {clients: 2, rate: 3/s, keys: 4, mix: {submit: 1}, timeout: 3s, until: 2s}
expect: pass
