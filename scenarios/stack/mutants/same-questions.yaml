# yaml-language-server: $schema=../../schema.json
# Two tenants ask the same few questions.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-same-questions
about: Two tenants ask the same few questions.
seed: 1
duration: 5s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, gather: 0s, engine_time: 5ms..20ms, search: {relay_poll: 50ms, fetch_wait: 100ms}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 6/s, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 6, rate: 18/s, keys: 2, mix: {ask: 1}, timeout: 3s}

expect: pass
