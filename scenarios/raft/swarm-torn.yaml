# yaml-language-server: $schema=../schema.json
# Many clients write to slow disks, so batches span sectors. One server loses power again and again, often while it
# catches up. Snapshots are rare, so it keeps appending to the file that it has recovered.
# Expected: pass.
version: 1
name: raft-swarm-torn
about: Power losses tear large writes, drawn anew for every seed.
seed: 1
duration: 2500ms
settle: 0s
systems:
  kv: {model: raft, nodes: 3, parameters: {debug_events: true, keep_tail: 20}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {disk: hdd}
workload:
  - {system: kv, clients: 12, rate: 150/s, keys: 6, mix: {get: 1, put: 6}, timeout: 500ms}
faults:
  - {every: {exponential: 100ms}, for: 1ms..100ms, crash: {nodes: n1, disk: torn}}
nemesis:
  start: 600ms  # lets the first operations complete, so that there is a history to check
  every: {exponential: 1s}
  for: 5ms..300ms
  kinds: {crash: 2, partition: 1}
  swarm: true
  aimed: 70%
  choose:
    faults.0.crash.disk: [torn, torn, reordered]
    systems.kv.parameters.recovery: [cut, cut, protocol-aware]
    systems.kv.parameters.snapshot_every: [0, 0, 40]
checks:
  - linearizable
expect: pass
