# yaml-language-server: $schema=../../schema.json
# VeriStore loses its quorum for good, and the services can commit nothing more.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-stalled-queue
about: Services stall without a quorum.
seed: 1
duration: 45s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore}}
network:
  latency: 500us
workload:
  - {clients: 1, rate: 1/s, keys: 2, mix: {ask: 1}, timeout: 5s}
  - {clients: 2, rate: 30/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, crash: {nodes: [n1, n2]}}
expect: pass
