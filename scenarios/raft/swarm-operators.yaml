# yaml-language-server: $schema=../schema.json
# Operators add spare servers, remove voters and move leadership, while servers are cut off for many election timeouts.
# Session tables are small and replies get lost, so sessions expire during retries.
# Expected: pass.
version: 1
name: raft-swarm-operators
about: Operators and expiring sessions meet long outages, drawn anew for every seed.
seed: 1
duration: 4s
settle: 0s
systems:
  kv: {model: raft, nodes: 5, parameters: {debug_events: true, voters: 3, voters_min: 2, keep_tail: 2, attempt_timeout: 100ms}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {system: kv, clients: 4, rate: 20/s, keys: 2, mix: {get: 1, put: 3, cas: 1}, timeout: 500ms}
  - {system: kv, clients: 3, rate: 8/s, mix: {add: 3, learn: 1, remove: 2, transfer: 2}, timeout: 1s}
faults:
  - {at: 0s, link: {from: servers, to: clients, both: false, loss: 15%}}
  - {at: 1s, for: 2s, partition: {isolate: leader}}
nemesis:
  start: 600ms  # lets the first operations complete, so that there is a history to check
  every: {exponential: 800ms}
  for: 5ms..2s
  kinds: {partition: 2, crash: 2, pause: 1, hold: 3}
  swarm: true
  stragglers: 50%
  aimed: 70%
  choose:
    faults.1:
      - {at: 1500ms, for: 2s, partition: {groups: [[leader, clients], [others]]}}
      - {every: 600ms, for: 300ms..1500ms, partition: {isolate: random:1}}
      - {every: 1s, for: 20ms, crash: {nodes: random:1, disk: keep}}
      - {at: 0s, link: {from: servers, to: servers, replay: 50%, age: {uniform: [50ms, 1s]}, latency: {lognormal: {median: 5ms, p99: 50ms}}}}
    workload.1.mix: [{transfer: 1}, {add: 3, learn: 1, remove: 2}, {add: 3, learn: 1, remove: 2, transfer: 2}]
    systems.kv.parameters.session_max: [2, 3, 1000]
    systems.kv.parameters.snapshot_every: [0, 6]
    systems.kv.parameters.reads: [read-index, lease, log]
checks:
  - linearizable
expect: pass
