# yaml-language-server: $schema=../../schema.json
# taskiq does not deliver the task of a dead worker again until another task arrives.
# Needs `make findings-queues`.
version: 2
name: taskiq-idle
duration: 5s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m taskiq worker on_taskiq:broker --workers 1
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      ready: Listening started
      supervisor: always
      client: on_taskiq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, plain-1]}
faults:
  - {after: {output: began}, for: 100ms, crash: {nodes: worker/n1, disk: keep}}
expect: {violates: verify}
