# yaml-language-server: $schema=../../schema.json
# streaQ never runs a task if the worker dies just after it has finished the dependency.
# Needs `make findings-queues`.
version: 2
name: streaq-dependent
duration: 5s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m streaq run on_streaq:worker
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      ready: starting worker
      supervisor: always
      client: on_streaq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, dependent-1]}
faults:
  - {after: {output: ended before}, for: 100ms, crash: {nodes: worker/n1, disk: keep}}
expect: {violates: verify}
