# yaml-language-server: $schema=../../schema.json
# Redis restarts during `enqueue_job`, and arq answers that the job exists already. It does not.
# Needs `make findings-queues`.
version: 2
name: arq-enqueue
duration: 5s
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
    - {at: 1s, submit: [job, plain-1]}
    - {at: 2s, submit: [job, plain-2]}
faults:
  - {at: 2022ms, for: 100ms, crash: {nodes: store/n1, disk: keep}}
expect: {violates: verify}
