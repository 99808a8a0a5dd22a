# yaml-language-server: $schema=../schema.json
# The router (n20), Veriflow's store (n21) and its checkpoint server (n25) cannot reach VeriStore for 30 s. They then commit
# all their waiting writes over slow links.
# Expected: pass.
version: 1
name: stack-state-slow-links
about: Services catch up over slow links after a long stall.
seed: 1
duration: 55s
settle: 22s
systems:
  stack:
    model: stack
    parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}
network:
  bandwidth: 128KiB/s
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 2, mix: {ask: 1}, timeout: 5s}
  - {clients: 2, rate: 30/m, keys: 2, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 30s, link: {from: [n1, n2, n3], to: [n20, n21, n25], loss: 100%}}
expect: pass
