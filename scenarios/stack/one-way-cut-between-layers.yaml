# yaml-language-server: $schema=../schema.json
# Requests between layers arrive, but their replies are lost: those of the store, the database, the routers and
# Veriflow's API servers.
# Expected: pass.
version: 1
name: stack-one-way-cut-between-layers
about: Replies between neighbouring layers are lost.
seed: 1
duration: 31s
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
  - {at: 2s, for: 2s, partition: {one-way: {from: "role:veristore/server", to: "role:agentflow/worker"}}}
  - {at: 5s, for: 2s, partition: {one-way: {from: "role:smartsearch/database", to: "role:agentflow/worker"}}}
  - {at: 8s, for: 2s, partition: {one-way: {from: "role:serving/router", to: "role:agentflow/worker"}}}
  - {at: 10s, for: 2s, partition: {one-way: {from: "role:veriflow/api", to: "role:serving/engine"}}}
  - {at: 10s, for: 2s, partition: {one-way: {from: "role:veriflow/store", to: "role:veriflow/api"}}}
checks:
  - sometimes: step_tried_again
expect: pass
