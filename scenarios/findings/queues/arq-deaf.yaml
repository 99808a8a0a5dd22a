# yaml-language-server: $schema=../../schema.json
# Redis loses power before it has answered a poll, and an arq worker waits for that answer for ever.
# Needs `make findings-queues`.
version: 2
name: arq-deaf
duration: 7s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m arq on_arq.Settings
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/arq", PATIENCE_S: 60}
      depends_on: [store]
      ready: Starting worker
      supervisor: always
      client: on_arq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 500ms, submit: [job, plain-0]}
    - {at: 4s, submit: [job, plain-reset]}  # fails on the client's old connection
    - {at: 5s, submit: [job, plain-1]}
faults:
  - {at: 2s, for: 1100ms, pause: {nodes: store/n1}}
  - {at: 3s, for: 500ms, crash: {nodes: store/n1, disk: power-cut}}
expect: {violates: verify}
