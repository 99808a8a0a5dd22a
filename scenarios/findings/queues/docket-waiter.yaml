# yaml-language-server: $schema=../../schema.json
# A Docket worker dies as it finishes a task, and the task that waits for its slot is not woken.
# Needs `make findings-queues`.
version: 2
name: docket-waiter
duration: 12s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m docket worker --url redis://store --tasks on_docket:tasks --redelivery-timeout 4s --minimum-check-interval 1s --logging-format plain
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      ready: Starting worker
      supervisor: always
      client: on_docket:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, locked-long]}
    - {at: 2s, submit: [job, locked-2]}
faults:
  - {after: {output: ended}, for: 100ms, crash: {nodes: worker/n1, disk: keep}}
expect: {violates: verify}
