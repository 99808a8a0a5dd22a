# yaml-language-server: $schema=../schema.json
# Each of an administrator's operations once, between reads and writes. Give it to `sim crash`.
version: 3
name: etcd-admin
duration: 13s
systems:
  kv: {model: etcd, nodes: 3}
workload:
  timeout: 5s
  operations:
    - {at: 6s, put: [k, v0]}
    - {at: 7s, compact: k}
    - {at: 7500ms, get: k}
    - {at: 7600ms, put: [k, v1]}
    - {at: 8s, defragment: k}
    - {at: 8500ms, get: k}
    - {at: 8600ms, put: [k, v2]}
    - {at: 9s, purge: k}
    - {at: 9500ms, get: k}
    - {at: 9600ms, put: [k, v3]}
    - {at: 10s, change_members: k}
    - {at: 10500ms, get: k}
    - {at: 10600ms, put: [k, v4]}
checks: [linearizable]
expect: pass
