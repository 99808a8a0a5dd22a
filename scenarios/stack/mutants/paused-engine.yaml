# yaml-language-server: $schema=../../schema.json
# The engine pauses, and then receives all waiting requests at once.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-paused-engine
about: The engine pauses, and then receives all waiting requests at once.
seed: 1
duration: 27s
settle: 13s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, engine_places: 3, engine_time: 400ms..600ms, patience: 2s}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 10, rate: 60/m, keys: 1, mix: {ask: 1}, timeout: 6s}
faults:
  - {at: 1s, for: 13s, pause: {nodes: "role:serving/engine"}}
expect: pass
