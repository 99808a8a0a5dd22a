# yaml-language-server: $schema=../schema.json
# The service in payments/. Each mistake makes it fail:
#   --set systems.api.parameters.environment.MISTAKE=read-modify-write  a lost update at read committed
#   --set systems.api.parameters.environment.MISTAKE=late-key           a key that is stored after the effect
#   --set systems.payouts.parameters.environment.MISTAKE=no-fencing     a Redis lock without a fencing token
version: 3
name: payments
about: No money appears or vanishes, and each transfer happens once.
duration: 20s
settle: 5s
systems:
  db: # these two options save most system calls of a restart
    {model: postgres, parameters: {options: {recovery_init_sync_method: syncfs, max_files_per_process: 64}}}
  locks: {model: redis, parameters: {options: {appendonly: true, appendfsync: always}}}
  api:
    model: program
    parameters:
      command: gunicorn --bind 0.0.0.0:8000 --workers 3 --preload payments.api:app
      environment: &environment
        PYTHONPATH: /app
        DATABASE_URL: postgresql://postgres@db/postgres
        REDIS_URL: redis://locks
        API_URL: http://api:8000
        RAIL_URL: http://rail:9000
      depends_on: [db]
      ready: 8000
      client: payments.client:Client
  payouts:
    model: program
    nodes: 2
    parameters: {command: python -m payments.payouts, environment: *environment, depends_on: [db, locks]}
  rail:
    model: program
    parameters: {main: "payments.rail:main", environment: {HOST: 0.0.0.0, API_URL: "http://api:8000"}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {disk: gp3}
workload: {system: api, clients: 3, rate: 8/s, mix: {deposit: 2, transfer: 4, payout: 2}, timeout: 6s}
nemesis:
  every: {exponential: 2s}
  for: 10ms..2s
  kinds: {crash: 3, kill: 3, pause: 1, partition: 2, link: 2, clock: 1, disk: 1}
  max_down: 2
  swarm: true
checks:
  - never-prints: {text: Traceback, nodes: payouts/*}
expect: pass
