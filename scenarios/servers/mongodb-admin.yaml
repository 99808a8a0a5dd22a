# yaml-language-server: $schema=../schema.json
# Each of an administrator's operations once, between reads and writes. Give it to `sim crash`.
version: 3
name: mongodb-admin
duration: 15s
systems:
  db: {model: mongodb, nodes: 3}
workload:
  timeout: 5s
  operations:
    - {at: 4s, put: [k, v0]}
    - {at: 5s, compact: k}
    - {at: 5500ms, get: k}
    - {at: 5600ms, put: [k, v1]}
    - {at: 6s, purge: k}
    - {at: 6500ms, get: k}
    - {at: 6600ms, put: [k, v2]}
    - {at: 7s, reconfigure: k}
    - {at: 7500ms, get: k}
    - {at: 7600ms, put: [k, v3]}
    - {at: 8s, change_members: k}
    - {at: 8500ms, get: k}
    - {at: 8600ms, put: [k, v4]}
    - {at: 9s, step_down: k}
    - {at: 12s, get: k}
checks: [linearizable]
expect: pass
