# yaml-language-server: $schema=../../schema.json
# rq loses a job if its worker dies while it schedules a retry.
# Needs `make findings-queues`.
version: 2
name: rq-retry
duration: 5s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: rq worker --url redis://store --with-scheduler --maintenance-interval 10 --worker-ttl 25 --job-monitoring-interval 5
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 200}
      depends_on: [store]
      ready: Listening
      supervisor: always
      client: on_rq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, retried-1]}
faults:
  - {after: {output: exception raised}, for: 100ms, crash: {nodes: worker/n1, disk: keep}}
limits: {verify: 20m}
expect: {violates: verify}
