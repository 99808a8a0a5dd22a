# yaml-language-server: $schema=../../schema.json
# Veriflow's store (n21) first loses VeriStore's replies, then its own requests, and then restarts.
# Expected: pass.
version: 1
name: stack-volumes
about: Commits with unknown outcomes, and a restart after compaction.
seed: 1
duration: 9s
settle: 0s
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
  - {at: 1500ms, for: 2s, partition: {one-way: {from: [n1, n2, n3], to: n21}}}
  - {at: 4500ms, for: 2s, partition: {one-way: {from: n21, to: [n1, n2, n3]}}}
  - {at: 8s, for: 200ms, crash: {nodes: n21}}
expect: pass
