# yaml-language-server: $schema=../schema.json
# A server loses its disk, and an operator removes it and adds it again. Another operator then keeps changing the
# members, singly and through joint configurations, while servers crash and are cut off.
# Expected: pass.
version: 2
name: raft-swarm-new-disks
about: A wipe, a new admission and later changes of the members, under random faults.
seed: 1
duration: 10s
settle: 4s
systems:
  kv: {model: raft, nodes: 5, parameters: {voters: 3, keep_tail: 2, debug_events: true}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 1, rate: 10/s, keys: 2, mix: {get: 3, put: 3, cas: 1}, timeout: 500ms}
  - timeout: 2s
    operations:
      - {at: 1s, client: operator, remove: n3}
      - {at: 1200ms, client: operator, add: n3}
      - {at: 2500ms, client: operator, replace: "n1,n3,n4"}
      - {at: 3500ms, client: operator, add: any}
      - {at: 4s, client: operator, replace: any}
      - {at: 5s, client: operator, remove: any}
faults:
  - {at: 700ms, for: 100ms, crash: {nodes: n3, disk: wipe}}
nemesis:
  start: 1s
  every: {exponential: 800ms}
  for: 20ms..800ms
  kinds: {crash: 3, partition: 3, pause: 1, link: 1}
  swarm: true
  aimed: 70%
  choose:
    systems.kv.parameters.snapshot_every: [0, 3, 20]
    systems.kv.parameters.append_max: [1, 64]
    workload.1.operations.2.replace: ["n1,n3,n4", "n3,n4,n5", any]
checks:
  - linearizable
expect: pass
