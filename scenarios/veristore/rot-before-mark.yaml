# yaml-language-server: $schema=../schema.json
# Power fails just after a write is acknowledged, and the end of the log rots while the store is down.
# Expected: violates durable-prefix. The record's mark was not durable yet, so recovery takes the rot for a torn write.
# With --set systems.store.parameters.marks=synced the store reports corruption and stops serving.
version: 1
name: veristore-rot-before-mark
about: An acknowledged record rots before its mark is durable.
seed: 1
duration: 1s
settle: 0s
systems:
  store: {model: veristore, nodes: 1, parameters: {reserve: 32768}}
workload:
  - {system: store, clients: 1, rate: 20/s, keys: 2, mix: {put: 1}, timeout: 200ms}
faults:
  - {after: Acked, times: 1, for: 500ms, crash: {nodes: servers, disk: lose-unsynced}}
  - {at: 400ms, disk: {nodes: servers, files: "wal-*", where: tail, bit-rot: 200}}
expect: {violates: durable-prefix}
