# yaml-language-server: $schema=../schema.json
# Two of three VeriStore replicas are down. Veriflow's store acknowledges nothing, and a restarted router cannot recover until they return.
# Expected: pass.
version: 1
name: stack-state-without-quorum
about: Services stall while VeriStore has no quorum.
seed: 1
duration: 25s
settle: 19s
systems:
  stack:
    model: stack
    parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}, cluster: {compact: 10, history: 10}, serving: {snapshot_every: 3}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 2, mix: {ask: 1}, timeout: 5s}
  - {clients: 2, rate: 30/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 4s, crash: {nodes: [n1, n2], disk: lose-unsynced}}
  - {at: 3s, for: 500ms, crash: {nodes: "role:serving/router"}}
expect: pass
