# yaml-language-server: $schema=../../schema.json
# Redis stalls for 12 s, and a Dramatiq worker never takes a delayed message or a retry again.
# Needs `make findings-queues`.
version: 2
name: dramatiq-consumer
duration: 30s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m dramatiq on_dramatiq --processes 1 --threads 2
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      ready: ready for action
      supervisor: always
      client: on_dramatiq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, delayed-1]}
    - {at: 1400ms, submit: [job, delayed-2]}
    - {at: 25s, submit: [job, retried-3]}
faults:
  - {at: 2500ms, for: 12s, pause: {nodes: store/n1}}
expect: {violates: verify}
