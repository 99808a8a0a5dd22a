# yaml-language-server: $schema=../schema.json
# Each expert runs on one node and has a compressed copy on another. When a node crashes, the copies take over and the
# answers are marked as degraded.
# Expected: pass.
version: 1
name: stack-experts-degrade
about: Nodes with experts crash while questions are asked.
seed: 1
duration: 38s
settle: 19s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}, experts: true}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 3, rate: 2/s, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 5s, for: 3s, crash: {nodes: n33}}
  - {at: 10s, for: 3s, crash: {nodes: n34}}
  - {at: 15s, for: 2s, crash: {nodes: "role:experts/hottest"}}
checks:
  - sometimes: experts/fallback_3
  - sometimes: answered_without_an_expert
expect: pass
