# yaml-language-server: $schema=../schema.json
# Each of an administrator's operations once, between reads and writes. Give it to `sim crash`.
version: 3
name: redis-admin
duration: 8s
systems:
  kv: {model: redis, nodes: 1, parameters: {options: {appendonly: true, appendfsync: always}, repair_aof: true}}
workload:
  timeout: 5s
  operations:
    - {at: 1s, put: [k, v0]}
    - {at: 2s, compact: k}
    - {at: 2500ms, get: k}
    - {at: 2600ms, put: [k, v1]}
    - {at: 3s, snapshot: k}
    - {at: 3500ms, get: k}
    - {at: 3600ms, put: [k, v2]}
    - {at: 4s, reconfigure: k}
    - {at: 4500ms, get: k}
    - {at: 4600ms, put: [k, v3]}
    - {at: 5s, purge: k}
    - {at: 5500ms, get: k}
    - {at: 5600ms, put: [k, v4]}
checks: [linearizable]
expect: pass
