# yaml-language-server: $schema=../schema.json
# A third of the servers become at least ten times slower, but none crashes.
# Expected: pass.
version: 1
name: stack-brown-out
about: Seven servers answer slowly.
seed: 1
duration: 35s
settle: 23s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 2/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 9s, link: {from: [n1, n5, n8, n9, n14, n16, n19], to: all, latency: {lognormal: {median: 12ms, p99: 60ms}}}}
  - {at: 3s, for: 7s, disk: {nodes: [n1, n5, n8], slow: 10}}
checks:
  - eventually: {progress: 15s}
expect: pass
