# yaml-language-server: $schema=../schema.json
# The disk of one Raft replica is full for a while. Then the leader's disk is slow.
# Expected: pass.
version: 1
name: stack-disk-full-one-replica
about: A replica's disk is full, and then the leader's is slow.
seed: 1
duration: 29s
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
  - {at: 2s, for: 4s, disk: {nodes: n2, full: 1KiB}}
  - {at: 7s, for: 3s, disk: {nodes: "role:metadata/leader", slow: 30}}
expect: pass
