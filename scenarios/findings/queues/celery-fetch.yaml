# yaml-language-server: $schema=../../schema.json
# Celery loses a task, despite late acknowledgements, if an idle worker loses power just before the task is sent.
# This is known, and breaks no promise of Celery.
# Needs `make findings-queues`.
version: 2
name: celery-fetch
duration: 5s
systems:
  store: {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
  worker:
    model: program
    parameters:
      command: python -m celery --app on_celery worker --concurrency 1 --loglevel info
      environment: {STORE: "redis://store", PYTHONPATH: "/app:/app/build/celery", PATIENCE_S: 60}
      depends_on: [store]
      ready: ready.
      supervisor: always
      client: on_celery:Client
      client_as: command
network: {latency: 5ms}
workload:
  system: worker
  operations:
    - {at: 100ms, submit: [job, plain-0]}
    - {at: 1s, submit: [job, plain-1]}
faults:
  - {at: 800ms, for: 1s, crash: {nodes: worker/n1}}
expect: {violates: verify}
