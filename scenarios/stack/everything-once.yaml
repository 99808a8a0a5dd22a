# yaml-language-server: $schema=../schema.json
# Each kind of fault hits a different layer once, under a workload of documents, questions and jobs.
# Expected: pass.
version: 1
name: stack-everything-once
about: Each fault kind once.
seed: 1
duration: 45s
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
  - {at: 2s, for: 2s, crash: {nodes: "role:veristore/leader", disk: lose-unsynced}}
  - {at: 4500ms, for: 2s, pause: {nodes: "role:agentflow/worker"}}
  - {at: 7s, for: 2s, partition: {isolate: "role:smartsearch/leader"}}
  - {at: 9500ms, for: 2s, partition: {one-way: {from: "role:smartsearch/database", to: "role:smartsearch/api"}, flapping: 400ms}}
  - {at: 12s, for: 2s, link: {from: "role:serving/router", to: all, latency: 20ms, loss: 10%, duplicate: 10%, reorder: 20%}}
  - {at: 14500ms, for: 2s, clock: {nodes: "role:veriflow/store", jump: 5s}}
  - {at: 16s, for: 2s, clock: {nodes: "role:agentflow/decider", drift: 4%}}
  - {at: 18s, for: 2s, disk: {nodes: n3, slow: 20}}
  - {at: 20s, for: 1s, disk: {nodes: n2, full: 1KiB}}
  - {at: 22s, for: 3s, crash: {nodes: "role:veriflow/runtime"}}
checks:
  - sometimes: store_moved
  - sometimes: row_moved
expect: pass
