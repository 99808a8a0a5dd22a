# yaml-language-server: $schema=../schema.json
# All storage replicas lose power at once, up to three times. Writes that were not synced are torn.
# It answers a question in docs/failures.md.
# Expected: pass.
version: 1
name: stack-what-if-write-is-torn
about: Power failures tear the writes of all storage replicas.
seed: 1
duration: 22s
settle: 19s
stop: violation
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 1/s, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 2, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {after: HandedOver, times: 3, for: 300ms, crash: {nodes: "role:veristore/server", disk: torn}}
expect: pass
