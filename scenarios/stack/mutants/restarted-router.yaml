# yaml-language-server: $schema=../../schema.json
# The router restarts, and reads its volume from the store again.
# Expected: pass; a mutant is planted by the test.
version: 3
name: stack-restarted-router
about: The router reads its volume twice.
seed: 1
duration: 1500ms
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore}}
network: {latency: 1ms}
workload: {clients: 1, rate: 2/s, keys: 2, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 700ms, for: 100ms, crash: {nodes: "role:serving/router"}}
checks: [linearizable]
expect: pass
