# yaml-language-server: $schema=../../schema.json
# The engine is cut off while questions are asked.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-engine-down
about: The engine is cut off while questions are asked.
seed: 1
duration: 8s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, engine_patience: 1s}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 2/s, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 2, rate: 2/s, keys: 2, mix: {ask: 1}, timeout: 6s}
faults:
  - {at: 1s, for: 6s, crash: {nodes: "role:serving/engine"}}
expect: pass
