# yaml-language-server: $schema=../../schema.json
# A few seconds of the faults that expose bugs in engines, routers, GPU nodes and the orchestrator.
# Expected: pass; a mutant of a layer is planted by the test.
version: 1
name: stack-gpu-layers
about: Mixed faults that expose bugs in serving and Veriflow.
seed: 1
duration: 10s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, gather: 0s, train: 300ms..1500ms, search: {relay_poll: 50ms, fetch_wait: 100ms}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  duplicate: 3%
  reorder: 5%
workload:
  - {clients: 1, rate: 1/s, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 4, rate: 6/s, keys: 1, mix: {ask: 1}, timeout: 4s}
  - {clients: 6, rate: 4/s, keys: 2, mix: {train: 1}, timeout: 8s}
faults:
  - {at: 2s, for: 500ms, crash: {nodes: "role:serving/router", disk: lose-unsynced}}
  - {at: 3500ms, for: 300ms, crash: {nodes: "role:serving/engine"}}
  - {at: 4500ms, for: 400ms, crash: {nodes: "role:veriflow/scheduler"}}
  - {at: 5s, for: 600ms, crash: {nodes: n27}}
  - {at: 6s, for: 400ms, crash: {nodes: "role:veriflow/store", disk: lose-unsynced}}
  - {at: 7s, for: 700ms, pause: {nodes: "role:serving/engine"}}
expect: pass
