# yaml-language-server: $schema=../../schema.json
# The notifier's replies are lost for a while.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-lost-reply
about: The notifier's replies are lost for a while.
seed: 1
duration: 8s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 2/s, keys: 2, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 500ms, for: 5s, partition: {one-way: {from: "role:agentflow/notifier", to: "role:agentflow/worker"}}}
expect: pass
