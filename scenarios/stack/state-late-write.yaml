# yaml-language-server: $schema=../schema.json
# The writes of Veriflow's store (n21) are delayed until after its restart. They reach a new Raft leader, which has not heard
# from the new incarnation, so only the volume's fencing rejects them.
# Expected: pass.
version: 1
name: stack-state-late-write
about: Writes of an old incarnation arrive after recovery.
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
  - {at: 2s, for: 1500ms, link: {from: n21, to: [n1, n2, n3], both: false, latency: 3s}}
  - {at: 3400ms, for: 150ms, crash: {nodes: n21}}
  - {at: 4s, for: 2s, pause: {nodes: n21}}
  - {at: 4200ms, for: 1800ms, crash: {nodes: "role:metadata/leader"}}
expect: pass
