# yaml-language-server: $schema=../../schema.json
# SAQ on Redis loses a job if the worker that sweeps it is stopped within five seconds.
# Needs `make findings-queues`.
version: 2
name: saq-sweep
duration: 22s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m saq on_saq.settings -v
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      ready: Worker starting
      supervisor: always
      client: on_saq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, plain-1]}
faults:
  - {after: {output: began}, for: 100ms, crash: {nodes: worker/n1, disk: keep}}
  - {at: 15s, for: 5s, deploy: {nodes: worker/n1}}
expect: {violates: verify}
