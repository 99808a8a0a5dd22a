# Each bug takes the systems, workload and checks of the shipped scenario `from`, or gives its own. It never takes faults.
# `bug` has the overrides of the version that must fail, and `fix` those of the one that must pass.
# A failure counts if its check and text match `sign`. By default any does, except one of `recovery`.
# `except` names the faults that the software does not claim to survive. All run for 20 s, of which 5 s settle.

# The mistakes of the examples.
no-outbox: {from: services/ingestion, bug: [systems.api.parameters.environment.MISTAKE=no-outbox]}
early-ack: {from: services/ingestion, bug: [systems.worker.parameters.environment.MISTAKE=early-ack]}
no-key: {from: services/ingestion, bug: [systems.api.parameters.environment.MISTAKE=no-key]}
read-modify-write: {from: services/payments, bug: [systems.api.parameters.environment.MISTAKE=read-modify-write]}
late-key: {from: services/payments, bug: [systems.api.parameters.environment.MISTAKE=late-key]}
no-fencing: {from: services/payments, bug: [systems.payouts.parameters.environment.MISTAKE=no-fencing]}

# Unsafe settings of servers.
redis-everysec:
  from: servers/redis-everysec
  bug: [systems.kv.parameters.repair_aof=true]
  fix: [systems.kv.parameters.repair_aof=true, systems.kv.parameters.options.appendfsync=always]
redis-sentinel:
  from: servers/redis-sentinel
  fix: [systems.kv.parameters.repair_aof=true, systems.kv.parameters.sentinels=false]
etcd-lock: {from: servers/etcd-lock, fix: [systems.kv.parameters.fencing=true]}
etcd-serializable-reads: {from: servers/etcd-serializable-reads, fix: [systems.kv.parameters.serializable=false]}
postgres-async-commit:
  from: servers/postgres-async-commit
  fix: [systems.db.parameters.remove_lock_file=true, systems.db.parameters.options.synchronous_commit=on]
postgres-failover:
  from: servers/postgres-failover
  systems:
    db:
      model: postgres
      nodes: 2
      parameters: {failover: true, fence: true, remove_lock_file: true, options: {synchronous_standby_names: ""}}
  fix: [systems.db.parameters.options.synchronous_standby_names=n2]
postgres-torn-pages:
  from: servers/postgres-torn-pages
  sign: (?!.*postmaster.pid)
  fix: [systems.db.parameters.remove_lock_file=true, systems.db.parameters.options.full_page_writes=on]

# A bug of a server. `make reported-servers` gets it.
etcd-14370:
  from: servers/etcd-14370
  workload: {clients: 3, rate: 15/s, keys: 3, timeout: 1s}
  fix: ["systems.kv.parameters={}"]

# Bugs of libraries.
pysyncobj-snapshot: &pysyncobj
  systems:
    kv:
      model: program
      nodes: 3
      parameters:
        main: on_pysyncobj:mended
        client: scenarios.known_bugs.pysyncobj_table:Client
        environment: {SETTINGS: '{"logCompactionMinEntries": 10, "logCompactionBatchSize": 256}'}
  workload: {clients: 3, rate: 10/s, keys: 2, timeout: 3s}
  checks: [linearizable]
  except: [power-cut, full-disk, failing-fsync]
  bug: ["systems.kv.parameters.main=scenarios.known_bugs.pysyncobj_table:keeps_journal"]
pysyncobj-journal:
  <<: *pysyncobj
  bug: ["systems.kv.parameters.main=scenarios.known_bugs.pysyncobj_table:repaired"]
persist-queue-put:
  systems:
    jobs:
      model: program
      parameters: {main: "scenarios.known_bugs.persist_queue_jobs:serve", client: "on_persist_queue:Client"}
  workload: {clients: 2, rate: 2/s}
  except: [power-cut, full-disk, failing-fsync]
  fix: ["systems.jobs.parameters.main=scenarios.known_bugs.persist_queue_jobs:repaired"]
redis-py-retry:
  from: known_bugs/redis-py-retry
  workload: {clients: 2, rate: 6/s, timeout: 3s}
  except: [crash, kill] # the server keeps its lists in memory
  fix: ["systems.lists.parameters.client=redis_clients:ListsWithoutRetry"]
apscheduler-store-error:
  from: known_bugs/apscheduler-store-error
  checks: []
  sign: recovery
  fix: ["systems.jobs.parameters.main=apscheduler_batches:repaired"]
celery-8091:
  systems:
    redis: &redis {model: redis, parameters: {options: {appendonly: true, appendfsync: always, hz: 1}}}
    worker:
      model: program
      parameters:
        command: python -m celery --app on_celery worker --concurrency 2 --loglevel info
        environment: {PYTHONPATH: /app}
        depends_on: [redis]
        mounts: [LIBRARIES]
        ready: ready.
        supervisor: always
        client: on_celery:Client
  workload: {system: worker, clients: 2, rate: 2/s}
  bug: ["systems.worker.parameters.environment.PYTHONPATH=/app:LIBRARIES/python"]
  fix: ["systems.worker.parameters.environment={PYTHONPATH: '/app:LIBRARIES/fixed', TIMEOUT_S: 5}"]
rq-2079:
  systems:
    redis: *redis
    worker:
      model: program
      parameters:
        command: rq worker --url redis://redis
        arguments: [default, low]
        environment: {PYTHONPATH: /app}
        depends_on: [redis]
        ready: Listening
        supervisor: always
        client: on_rq:Client
  workload: {system: worker, clients: 2, rate: 2/s}
  fix: ["systems.worker.parameters.arguments=[default]"]
bullmq-reconnect:
  systems:
    redis: *redis
    api:
      model: program
      parameters:
        command: node /app/on_bullmq.js api
        environment: &bullmq {BULLMQ: bullmq-new, NODE_PATH: LIBRARIES/node_modules}
        mounts: [LIBRARIES]
        depends_on: [redis]
        ready: 8000
        client: job_promises:OverHttp
    worker:
      model: program
      parameters: {command: node /app/on_bullmq.js worker, environment: *bullmq, mounts: [LIBRARIES], depends_on: [redis]}
  workload: {system: api, clients: 2, rate: 2/s}
  bug: [systems.worker.parameters.environment.BULLMQ=bullmq-old]
