# yaml-language-server: $schema=../schema.json
# One bit flips in the middle of an honest party's journal, and the party restarts.
# Expected: pass. The party refuses to start, and the other three go on.
version: 3
name: bft-journal-rot
about: One bit flips in the middle of a party's journal.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: pmvba, service: log, reliable: true, durable: true}}
network: {latency: 2ms}
workload: {clients: 2, rate: 10/s, keys: 1, mix: {get: 1, put: 1}, timeout: 1s, until: 1500ms}
faults:
  - {at: 500ms, disk: {nodes: n1, bit-rot: 1, where: middle}}
  - {at: 600ms, for: 50ms, crash: {nodes: n1}}
checks: [linearizable]
expect: pass
