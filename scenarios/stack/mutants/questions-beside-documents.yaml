# yaml-language-server: $schema=../../schema.json
# Questions are asked while documents come in.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-questions-beside-documents
about: Questions are asked while documents come in.
seed: 1
duration: 5s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 6/s, keys: 1, mix: {submit: 1}, timeout: 3s}
  - {clients: 4, rate: 8/s, keys: 1, mix: {ask: 1}, timeout: 6s}
expect: pass
