# yaml-language-server: $schema=../schema.json
# Clocks jump and drift on the nodes that expire leases: the database, the log's leader, the workflow store and the
# controllers.
# Expected: pass.
version: 1
name: stack-clock-steps
about: Clocks jump on the nodes that expire leases.
seed: 1
duration: 30s
settle: 19s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 3s, clock: {nodes: "role:smartsearch/database", jump: 8s}}
  - {at: 4s, for: 3s, clock: {nodes: "role:metadata/leader", jump: -6s}}
  - {at: 6s, for: 3s, clock: {nodes: "role:veriflow/store", jump: 9s}}
  - {at: 7s, for: 3s, clock: {nodes: "role:smartsearch/controller", drift: 5%}}
  - {at: 8s, for: 2s, clock: {nodes: "role:agentflow/worker", drift: "-5%"}}
expect: pass
