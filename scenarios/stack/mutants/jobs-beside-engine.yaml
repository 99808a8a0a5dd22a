# yaml-language-server: $schema=../../schema.json
# Jobs run beside an engine.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-jobs-beside-engine
about: Jobs run beside an engine.
seed: 1
duration: 4s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, inference: cache}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 2/s, keys: 1, mix: {train: 1}, timeout: 9s}
expect: pass
