# yaml-language-server: $schema=../schema.json
# The service in ingestion/. Each mistake makes it fail:
#   --set systems.api.parameters.environment.MISTAKE=no-outbox     a write and a publish without an outbox
#   --set systems.worker.parameters.environment.MISTAKE=early-ack  an acknowledgement before the commit
#   --set systems.api.parameters.environment.MISTAKE=no-key        a retry without an idempotency key
version: 3
name: ingestion
about: Every acknowledged document becomes searchable, and only once.
duration: 20s
settle: 5s
systems:
  db: # these two options save most system calls of a restart
    {model: postgres, parameters: {options: {recovery_init_sync_method: syncfs, max_files_per_process: 64}}}
  queue: {model: redis, parameters: {options: {appendonly: true, appendfsync: always}}}
  api:
    model: program
    parameters:
      command: gunicorn --bind 0.0.0.0:8000 --workers 2 --preload ingestion.api:app
      environment: &environment
        PYTHONPATH: /app
        DATABASE_URL: postgresql://postgres@db/postgres
        REDIS_URL: redis://queue
        API_URL: http://api:8000
      depends_on: [db, queue]
      ready: 8000
      client: ingestion.client:Client
  worker:
    model: program
    nodes: 2
    parameters: {command: python -m ingestion.worker, environment: *environment, depends_on: [db, queue]}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {disk: gp3}
workload: {system: api, clients: 3, rate: 6/s, mix: {upload: 3, search: 1}, timeout: 6s}
faults:
  - {after: {output: embedding document, node: worker/n1}, for: 1s, kill: {nodes: worker/n1}}
  - {at: 2s, for: 1s, crash: {nodes: queue/n1}}
  - {at: 4s, for: 1500ms, pause: {nodes: db/n1}}
nemesis:
  every: {exponential: 2s}
  for: 10ms..2s
  kinds: {crash: 3, kill: 3, pause: 1, partition: 2, link: 2, clock: 1, disk: 1}
  max_down: 2
  swarm: true
checks:
  - never-prints: {text: Traceback, nodes: worker/*}
expect: pass
