# yaml-language-server: $schema=../../scenarios/schema.json
# Mozilla's Kinto, unmodified, on PostgreSQL. benchmarks/results/services.md has the results.
# Install it into an environment of its own, and put that on PATH: pip install 'kinto[postgresql]' psycopg2-binary
version: 1
name: kinto
duration: 15s
settle: 3s
systems:
  db:
    {model: postgres, nodes: 1, parameters: {options: {recovery_init_sync_method: syncfs, max_files_per_process: 64}}}
  schema:
    model: program
    nodes: 1
    parameters:
      command: kinto migrate --ini /app/kinto.ini
      depends_on: [db]
      ready: Created PostgreSQL permission schema
      supervisor: never
  web:
    model: program
    nodes: 1
    parameters:
      command: kinto start --ini /app/kinto.ini
      depends_on: [schema]
      ready: 8888
      client: kinto_client:Client
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {disk: gp3}
workload:
  - {system: web, timeout: 3s, operations: [{at: 0s, client: c0, prepare: once}]}
  - {system: web, clients: 6, rate: 20/s, mix: {create: 2, batch: 1, delete: 1, increment: 1, poll: 3}, timeout: 3s}
nemesis:
  start: 3s
  every: {exponential: 2s}
  for: 10ms..2s
  kinds: {crash: 2, kill: 2, pause: 1, partition: 2, link: 2, clock: 1, disk: 1}
  max_down: 2
  swarm: true
