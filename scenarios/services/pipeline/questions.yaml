# yaml-language-server: $schema=../../schema.json
# The pipeline when a worker crashes, a write is torn, and messages are replayed. Each mistake makes it fail:
#   --set systems.worker.parameters.environment.MISTAKE=early-commit    an offset committed before the write
#   --set systems.api.parameters.environment.MISTAKE=no-outbox          a publish without an outbox
#   --set systems.worker.parameters.environment.MISTAKE=not-idempotent  a consumer that is not idempotent
version: 3
name: pipeline-questions
about: The real pipeline when a worker crashes, a write is torn, and messages are replayed.
duration: 24s
settle: 1s
systems:
  db:
    model: postgres
    parameters:
      installation: pgvector
      migrations: migrations
      remove_lock_file: true
      options: {recovery_init_sync_method: syncfs, max_files_per_process: 64}
  kafka: # a single broker has no replica to rely on, so it must sync
    {model: kafka, parameters: {options: {log.flush.interval.messages: 1}}}
  api:
    model: program
    parameters:
      command: &java env --chdir /app/build java @../jvm.options -jar pipeline.jar
      environment: {SPRING_PROFILES_ACTIVE: api}
      depends_on: [db, kafka]
      ready: Started Application
      client: client:Client
  worker:
    model: program
    parameters:
      command: *java
      environment: {SPRING_PROFILES_ACTIVE: worker}
      depends_on: [db, kafka]
      ready: Started Application
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {disk: gp3}
workload: {system: api, clients: 2, rate: 1/s, mix: {upload: 1}, timeout: 7s}
faults:
  - {id: worker-crashes, after: {output: embedding, node: worker/n1}, for: 500ms, crash: {nodes: worker/n1, disk: keep}}
  # The power fails between the two halves of an upload, and later in the middle of a write to the database's log.
  - {id: upload-is-torn, after: {output: stored, node: api/n1}, for: 500ms, crash: {nodes: api/n1}}
  - {id: log-is-torn, after: {call: write, file: "pg_wal/*", nth: 3, node: db/n1}, for: 500ms, crash: {nodes: db/n1, disk: torn}}
  # The worker has written, but loses its session before it can commit the offset.
  - {id: replay, after: {output: committing, node: worker/n1}, for: 7s, partition: {groups: [[worker/n1], [kafka/n1]]}}
expect: pass
