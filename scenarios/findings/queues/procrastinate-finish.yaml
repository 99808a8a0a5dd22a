# yaml-language-server: $schema=../../schema.json
# One connection is reset, and a Procrastinate job keeps its lock while that worker lives.
# Needs `make findings-queues`.
version: 2
name: procrastinate-finish
duration: 5s
systems:
  store: {model: postgres, parameters: {sql: "create table journal as select '{}'::text[] as lines"}}
  migrate:
    model: program
    parameters:
      command: python -m procrastinate --app on_procrastinate.app schema --apply
      environment: &environment {STORE: "postgresql://postgres@store/postgres", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      job: true
  worker:
    model: program
    parameters:
      command: python -m procrastinate --app on_procrastinate.app worker --concurrency 3
      environment: *environment
      depends_on: [store, migrate]
      ready: Starting worker
      supervisor: always
      client: on_procrastinate:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, locked-1]}
    - {at: 3s, submit: [job, locked-2]}
faults:
  - {at: 1200ms, aim: {within: 1s, step: output, nodes: worker/n1, delay: 15ms}, for: 1ms, connection: {nodes: worker/n1}}
expect: {violates: verify}
