# yaml-language-server: $schema=../schema.json
# One layer after another loses a server for 4 s, from the bottom up, while documents and questions go on.
# Expected: pass.
version: 1
name: stack-rolling-failures
about: Each layer in turn loses a server.
seed: 1
duration: 50s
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
  - {at: 2s, for: 4s, crash: {nodes: "role:veristore/leader"}}
  - {at: 6s, for: 4s, crash: {nodes: "role:metadata/leader"}}
  - {at: 9s, for: 4s, crash: {nodes: "role:smartsearch/leader"}}
  - {at: 12s, for: 4s, crash: {nodes: "role:smartsearch/database"}}
  - {at: 15s, for: 4s, crash: {nodes: "role:smartsearch/worker"}}
  - {at: 18s, for: 4s, crash: {nodes: "role:smartsearch/embedder"}}
  - {at: 21s, for: 4s, crash: {nodes: "role:agentflow/decider"}}
  - {at: 24s, for: 4s, crash: {nodes: "role:agentflow/worker"}}
  - {at: 26s, for: 4s, crash: {nodes: "role:serving/engine"}}
  - {at: 28s, for: 3s, crash: {nodes: "role:serving/router"}}
checks:
  - sometimes: store_moved
  - sometimes: step_tried_again
  - sometimes: document_claimed_again
expect: pass
