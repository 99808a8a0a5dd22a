# yaml-language-server: $schema=../../schema.json
# Dramatiq drops the rest of a pipeline if Redis restarts as a step ends.
# Needs `make findings-queues`.
version: 2
name: dramatiq-pipeline
duration: 5s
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
    - {at: 100ms, submit: [job, plain-0]}
    - {at: 1s, submit: [job, dependent-1]}
faults:
  - {after: {output: ended before}, for: 1s, crash: {nodes: store/n1, disk: keep}}
expect: {violates: verify}
