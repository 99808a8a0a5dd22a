# yaml-language-server: $schema=../schema.json
# Clients submit documents, search, ask questions and train models, without any fault.
# Expected: pass.
version: 1
name: stack-calm
about: No faults.
seed: 1
duration: 22s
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
expect: pass
