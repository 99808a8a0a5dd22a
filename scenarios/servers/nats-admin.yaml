# yaml-language-server: $schema=../schema.json
# Each of an administrator's operations once, between reads and writes. Give it to `sim crash`.
# By default NATS does not sync before it replies, so leave `power-cut` out of `--faults`.
version: 3
name: nats-admin
duration: 12s
systems:
  log: {model: nats, nodes: 3}
workload:
  timeout: 5s
  operations:
    - {at: 3s, put: [k, v0]}
    - {at: 4s, purge: k}
    - {at: 4500ms, get: k}
    - {at: 4600ms, put: [k, v1]}
    - {at: 5s, reconfigure: k}
    - {at: 5500ms, get: k}
    - {at: 5600ms, put: [k, v2]}
    - {at: 6s, step_down: k}
    - {at: 9s, get: k}
checks: [linearizable]
expect: pass
