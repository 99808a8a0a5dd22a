# yaml-language-server: $schema=../../schema.json
# Clients read the shared ledger, and one anchor alters its replies.
# Expected: pass; a mutant is planted by the test.
version: 3
name: stack-lying-to-readers
about: One anchor alters the entries that clients read.
seed: 1
duration: 24s
settle: 19s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in, read_ledger: 300ms, patience: 8s, flow: {patience: 12s}, store: {heartbeat: 150ms, election_timeout: 500ms..1s}}}
network: {latency: 1ms}
workload: {clients: 2, rate: 3/s, keys: 4, mix: {submit: 1}, timeout: 3s, until: 2s}
faults:
  - {at: 0s, byzantine: {nodes: "role:org-1/anchor", mutate: {types: [LedgerPage], chance: 100%}}}
expect: pass
