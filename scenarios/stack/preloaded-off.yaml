# yaml-language-server: $schema=../schema.json
# The same requests and faults as in preloaded.yaml, but the serverless workers load models only on demand.
# Expected: pass.
version: 1
name: stack-preloaded-off
about: Serverless functions encode questions, without preloading.
seed: 1
duration: 44s
settle: 19s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}, functions: true, preload: {policy: none}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 2, rate: 48/m, keys: 2, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 12s, for: 1500ms, crash: {nodes: n27}}
  - {at: 18s, for: 2s, crash: {nodes: n31}}
checks:
  - sometimes: row_moved
expect: pass
