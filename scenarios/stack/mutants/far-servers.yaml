# yaml-language-server: $schema=../../schema.json
# Network latency is high, and the engine is slower than its callers' timeout.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-far-servers
about: Retrieving takes most of a question's time, and the engine does not answer.
seed: 1
duration: 16s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, engine_time: 5s..6s, flow: {decisions: 1}}}
network:
  latency: 30ms
workload:
  - {clients: 1, rate: 4/s, keys: 1, mix: {submit: 1}, timeout: 3s}
  - {clients: 4, rate: 12/s, keys: 1, mix: {ask: 1}, timeout: 2s}
expect: pass
