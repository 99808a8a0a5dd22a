# yaml-language-server: $schema=../../schema.json
# The reply to a fetch is lost, and Dramatiq does not run the message while that worker lives.
# Needs `make findings-queues`.
version: 2
name: dramatiq-fetch
duration: 12s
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
    - {at: 1s, submit: [job, plain-1]}
faults:
  - {at: 900ms, for: 600ms, pause: {nodes: worker/n1}} # so that it has not polled yet
  - {at: 1400ms, for: 7s, pause: {nodes: store/n1}}
expect: {violates: verify}
