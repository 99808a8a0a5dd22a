# yaml-language-server: $schema=../schema.json
# The network delivers a fifth of all messages a second time, up to half a second later.
# It answers a question in docs/failures.md.
# Expected: pass.
version: 1
name: stack-what-if-messages-replay
about: Messages are replayed in every layer.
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
  - {at: 0s, for: 3s, link: {from: all, to: all, replay: 20%, age: {uniform: [10ms, 500ms]}}}
expect: pass
