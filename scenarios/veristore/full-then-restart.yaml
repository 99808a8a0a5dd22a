# yaml-language-server: $schema=../schema.json
# The disk is nearly full for a second, and the process is restarted meanwhile. No fault damages a byte.
# Expected: pass. A full disk is no reason to find the log corrupt.
version: 3
name: veristore-full-then-restart
about: The store restarts while its disk is full.
seed: 1
duration: 3s
settle: 1500ms
systems:
  store: {model: veristore, nodes: 1}
network: {latency: 1ms}
workload: {clients: 2, rate: 100/s, keys: 4, mix: {get: 2, put: 3, delete: 2}, timeout: 200ms}
faults:
  - {at: 500ms, for: 1s, disk: {nodes: n1, full: 100B}}
  - {at: 600ms, for: 100ms, crash: {nodes: n1, disk: keep}}
checks: [linearizable]
expect: pass
