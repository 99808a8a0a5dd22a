# yaml-language-server: $schema=../../schema.json
# Clients submit documents, without any fault.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-short-calm
about: Clients submit documents, without any fault.
seed: 1
duration: 3s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 4/s, keys: 2, mix: {submit: 1}, timeout: 3s}

expect: pass
