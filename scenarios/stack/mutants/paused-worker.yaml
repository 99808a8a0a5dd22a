# yaml-language-server: $schema=../../schema.json
# A workflow worker pauses for longer than its lease on a document.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-paused-worker
about: A workflow worker pauses for longer than its lease on a document.
seed: 3
duration: 5s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, search: {lease: 400ms, sweep: 100ms}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 8/s, keys: 2, mix: {submit: 1}, timeout: 3s}
faults:
  - {every: 1100ms, for: 900ms, pause: {nodes: "role:agentflow/worker"}}
expect: pass
