# yaml-language-server: $schema=../../schema.json
# n3 loses its disk, and the operator removes it and adds it again. n3 is cut off before it has the entry that lists
# its new disk, and then the leader stops for good. The mutant has promoted n3, which denies every vote.
# Expected: the mutant violates liveness. The reference keeps n3 a learner.
version: 2
name: raft-promotes-unaware
about: A server is promoted before it knows that it may vote.
seed: 1
duration: 15s
settle: 10s
systems:
  kv: {model: raft, nodes: 3, mutant: promotes-unaware, parameters: {append_max: 1, in_flight: 1}}
network: {latency: 1ms}
workload:
  - operations:
      - {at: 1s, client: c1, put: [k, v1]}
      - {at: 1100ms, client: c1, get: k}
      - {at: 2s, client: operator, remove: n3}
      - {at: 2500ms, client: operator, add: n3}
      - {at: 9s, client: c1, get: k}
faults:
  - {at: 0s, for: 600ms, partition: {isolate: n3}}
  - {at: 1500ms, for: 100ms, crash: {nodes: n3, disk: wipe}}
  - {after: {event: ConfigAppended, node: n3}, for: 300ms, partition: {one-way: {from: [n1, n2], to: n3}}}
  - {at: 2700ms, crash: {nodes: leader, restart: never}}
checks: [linearizable]
expect: {violates: liveness}
