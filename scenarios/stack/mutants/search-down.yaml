# yaml-language-server: $schema=../../schema.json
# Search is unavailable while clients ask questions.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-search-down
about: Search is unavailable while clients ask questions.
seed: 1
duration: 8s
settle: 1s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 2/s, keys: 2, mix: {submit: 1}, timeout: 3s}
  - {clients: 2, rate: 2/s, keys: 2, mix: {ask: 1}, timeout: 3s}
faults:
  - {at: 2s, for: 5s, crash: {nodes: "role:smartsearch/api"}}
expect: pass
