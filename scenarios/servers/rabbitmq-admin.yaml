# yaml-language-server: $schema=../schema.json
# Each of an administrator's operations once, between reads and writes. Give it to `sim crash`.
version: 3
name: rabbitmq-admin
duration: 6s
systems:
  mq: {model: rabbitmq, nodes: 1}
workload:
  timeout: 5s
  operations:
    - {at: 1s, enqueue: [k, v0]}
    - {at: 2s, purge: k}
    - {at: 2500ms, dequeue: k}
    - {at: 2600ms, enqueue: [k, v1]}
    - {at: 3s, delete_queue: k}
    - {at: 3500ms, dequeue: k}
    - {at: 3600ms, enqueue: [k, v2]}
checks: [total-queue]
expect: pass
