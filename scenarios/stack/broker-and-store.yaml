# yaml-language-server: $schema=../schema.json
# The leader of the document log and the leader of the object store crash at the same time.
# Expected: pass.
version: 1
name: stack-broker-and-store
about: A broker and the store's leader crash together, twice.
seed: 1
duration: 30s
settle: 19s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 3s, for: 2s, crash: {nodes: "role:smartsearch/leader"}}
  - {at: 3s, for: 2s, crash: {nodes: "role:veristore/leader"}}
  - {at: 8s, for: 2s, crash: {nodes: "role:smartsearch/database"}}
  - {at: 8s, for: 2s, crash: {nodes: "role:metadata/leader", disk: lose-unsynced}}
checks:
  - sometimes: store_moved
expect: pass
