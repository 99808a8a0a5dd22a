# yaml-language-server: $schema=../../schema.json
# SAQ on PostgreSQL runs two jobs of one group at the same time, without any fault.
# Needs `make findings-queues`.
version: 2
name: saq-group
duration: 5s
systems:
  store: {model: postgres, parameters: {sql: "create table journal as select '{}'::text[] as lines"}}
  worker:
    model: program
    parameters:
      command: python -m saq on_saq.settings -v
      environment: {STORE: "postgresql://postgres@store/postgres", PYTHONPATH: "/app:/app/build/python", PATIENCE_S: 60}
      depends_on: [store]
      ready: Worker starting
      supervisor: always
      client: on_saq:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 1s, submit: [job, locked-1]}
    - {at: 1050ms, submit: [job, locked-2]}
    - {at: 1100ms, submit: [job, locked-3]}
expect: {violates: verify}
