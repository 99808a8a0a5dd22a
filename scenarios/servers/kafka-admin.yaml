# yaml-language-server: $schema=../schema.json
# Each of an administrator's operations once, between reads and writes. Give it to `sim crash`.
version: 3
name: kafka-admin
duration: 6s
systems:
  log: {model: kafka, nodes: 1}
workload:
  timeout: 5s
  operations:
    - {at: 1s, send: [k, v0]}
    - {at: 2s, reconfigure: k}
    - {at: 2500ms, poll: k}
    - {at: 2600ms, send: [k, v1]}
    - {at: 3s, purge: k}
    - {at: 3500ms, poll: k}
    - {at: 3600ms, send: [k, v2]}
checks: [kafka]
expect: pass
