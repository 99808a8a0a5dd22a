# yaml-language-server: $schema=../schema.json
# An engine and jobs share a GPU node. First its runtime crashes, then both its agent and its runtime. The reservations
# stay until the node returns in a new epoch, and the engine then reserves memory again.
# Expected: pass.
version: 1
name: stack-gpu-node-shared
about: A GPU node fails under an engine and jobs.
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
  - {clients: 2, rate: 1/s, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 3s, for: 2s, crash: {nodes: n27}}
  - {at: 7s, for: 4s, crash: {nodes: [n26, n27]}}
  - {at: 10s, for: 1500ms, crash: {nodes: "role:veriflow/store"}}
checks:
  - sometimes: row_moved
expect: pass
