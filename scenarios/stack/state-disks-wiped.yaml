# yaml-language-server: $schema=../schema.json
# Veriflow's store, its checkpoint server and the router restart with empty disks, and recover their state from VeriStore.
# Expected: pass.
version: 1
name: stack-state-disks-wiped
about: Services recover from VeriStore with empty disks.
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
  - {at: 3s, for: 500ms, crash: {nodes: "role:veriflow/store", disk: wipe}}
  - {at: 4s, for: 500ms, crash: {nodes: "role:serving/router", disk: wipe}}
  - {at: 5s, for: 500ms, crash: {nodes: "role:veriflow/checkpoints", disk: wipe}}
expect: pass
