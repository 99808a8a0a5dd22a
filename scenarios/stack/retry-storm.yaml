# yaml-language-server: $schema=../schema.json
# The API's replies are lost for a while, so all clients retry. The retry budget limits the extra load.
# Expected: pass.
version: 1
name: stack-retry-storm
about: The API's replies are lost for a while.
seed: 1
duration: 36s
settle: 23s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}, submits_max: 4}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 3, rate: 2/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 4s, partition: {one-way: {from: "role:smartsearch/api", to: clients}}}
  - {at: 7s, for: 3s, partition: {one-way: {from: "role:smartsearch/database", to: "role:smartsearch/api"}, flapping: 500ms}}
checks:
  - eventually: {progress: 15s}
expect: pass
