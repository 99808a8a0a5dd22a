# yaml-language-server: $schema=../../schema.json
# Organisations agree over links that duplicate and reorder messages, while anchors crash or stay silent.
# Expected: pass; a mutant of agreement is planted by the test.
version: 1
name: stack-anchors
about: Of four organisations, one is silent and two crash.
seed: 1
duration: 6s
settle: 3s
systems:
  stack: {model: "models.stack:ORGANISATIONS", parameters: {size: small, inference: stand_in, gpus: stand_in}}
network:
  latency: {lognormal: {median: 1ms, p99: 20ms}}
  duplicate: 5%
  reorder: 5%
workload:
  - {clients: 2, rate: 4/s, keys: 2, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 0s, byzantine: {nodes: n23, silent: {}}}
  - {at: 1s, for: 500ms, crash: {nodes: n27, disk: lose-unsynced}}
  - {at: 2s, for: 500ms, crash: {nodes: n31}}
expect: pass
