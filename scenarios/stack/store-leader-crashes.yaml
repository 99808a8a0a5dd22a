# yaml-language-server: $schema=../schema.json
# The Raft leader crashes repeatedly during submissions, workflows and questions.
# Expected: pass.
version: 1
name: stack-store-leader-crashes
about: The leader of the group crashes every 2 s.
seed: 1
duration: 35s
settle: 23s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 2/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {every: 2s, for: 700ms, crash: {nodes: "role:veristore/leader", disk: lose-unsynced}}
checks:
  - sometimes: store_moved
expect: pass
