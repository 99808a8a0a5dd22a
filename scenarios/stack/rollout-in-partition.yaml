# yaml-language-server: $schema=../schema.json
# Trained models are rolled out to two engines. One partition drops the requests to the routers, and another their
# replies. A release that fails its canary request is rolled back.
# Expected: pass.
version: 1
name: stack-rollout-in-partition
about: Releases are rolled out while their routers cannot be reached.
seed: 1
duration: 54s
settle: 26s
systems:
  stack:
    model: stack
    parameters: {size: small, service_state: veristore, counts: {engines: 2, routers: 2}, rollouts: true, patience: 12s, flow: {patience: 18s}, serving: {drain: 1s}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 30/m, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 2, rate: 48/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 8s, for: 9s, partition: {one-way: {from: "role:agentflow/worker", to: "role:serving/router"}}}
  - {at: 19s, for: 8s, partition: {one-way: {from: "role:serving/router", to: "role:agentflow/worker"}}}
checks:
  - sometimes: released
  - sometimes: release_taken_back
expect: pass
