# yaml-language-server: $schema=../schema.json
# GPU jobs embed the documents. Both GPU nodes fail, the waiting worker crashes, and Veriflow's API server becomes
# unreachable.
# Expected: pass.
version: 1
name: stack-embedding-jobs
about: GPU nodes fail while they embed documents.
seed: 1
duration: 40s
settle: 22s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 10s, flow: {patience: 14s}, embed: jobs}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 30/m, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
faults:
  - {at: 4s, for: 3s, crash: {nodes: [n27, n29]}}
  - {at: 9s, for: 1s, crash: {nodes: "role:agentflow/worker"}}
  - {at: 13s, for: 2s, partition: {one-way: {from: "role:veriflow/api", to: "role:agentflow/worker"}}}
checks:
  - sometimes: embedded_by_a_job
expect: pass
