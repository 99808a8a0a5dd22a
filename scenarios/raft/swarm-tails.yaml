# yaml-language-server: $schema=../schema.json
# Leaders are cut off while many clients write, so the logs end in entries that differ or that few servers hold. These
# entries rot, and the servers restart. A server then asks for copies, as a follower or as the next leader.
# With so much damage the group may stop, so no run has a settle phase.
# Expected: pass.
version: 1
name: raft-swarm-tails
about: Uncommitted tails rot, drawn anew for every seed.
seed: 1
duration: 3s
settle: 0s
systems:
  kv: {model: raft, nodes: 3, parameters: {debug_events: true, recovery: protocol-aware, attempt_timeout: 700ms}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {system: kv, clients: 10, rate: 40/s, keys: 3, mix: {get: 1, put: 4, cas: 1}, timeout: 1s}
faults:
  - {every: 800ms, for: 300ms..700ms, partition: {groups: [[leader], [others]]}}
  - {every: {exponential: 100ms}, disk: {nodes: n1, files: log, where: tail, bit-rot: 2}}
  - {every: {exponential: 400ms}, for: 1ms..20ms, crash: {nodes: n1, disk: keep}}
  - {every: 500ms, for: 450ms, hold: {messages: LookUpReply}}
nemesis:
  start: 600ms  # lets the first operations complete, so that there is a history to check
  every: {exponential: 1s}
  for: 5ms..500ms
  kinds: {crash: 1, link: 1, hold: 2}
  swarm: true
  aimed: 70%
  choose:
    systems.kv.nodes: [3, 3, 5]
    faults.0.partition.groups: [[[leader], [others]], [[random:1], [others]]]
    faults.1.disk.nodes: [leader, leader, random:2]
    faults.2.crash.nodes: [leader, servers, servers]
    faults.3.for: [1ms, 450ms]
    systems.kv.parameters.snapshot_every: [0, 0, 20]
    systems.kv.parameters.append_max: [2, 64]
    systems.kv.parameters.check_quorum: [true, false]
checks:
  - linearizable
expect: pass
