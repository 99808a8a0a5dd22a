# yaml-language-server: $schema=../schema.json
# The workflow worker crashes after a notification was sent, but before it has reported that step as done.
# It answers a question in docs/failures.md.
# Expected: pass.
version: 1
name: stack-what-if-worker-crashes
about: A worker crashes in the middle of a step.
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
  - {after: Effect, for: 300ms, crash: {nodes: "role:agentflow/worker"}}
expect: pass
