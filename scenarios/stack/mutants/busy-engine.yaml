# yaml-language-server: $schema=../../schema.json
# Questions arrive faster than the engine can admit them.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-busy-engine
about: Questions arrive faster than the engine can admit them.
seed: 1
duration: 8s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, engine_places: 1, engine_time: 600ms..900ms}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 8, rate: 16/s, keys: 2, mix: {ask: 1}, timeout: 3s}

expect: pass
