# yaml-language-server: $schema=../../schema.json
# Spring Boot, Kafka and PostgreSQL with pgvector, under a mix of faults that each seed draws. `make pipeline` builds it.
version: 3
name: pipeline
about: Every stored document becomes searchable, with each of its chunks once.
duration: 4s
settle: 1s
boot_seed: 1  # a sweep starts the JVMs once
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
workload: {system: api, clients: 3, rate: 5/s, mix: {upload: 4, search: 1}, timeout: 7s}
nemesis:
  start: 500ms
  every: {exponential: 700ms}
  for: 10ms..2s
  kinds: {crash: 3, pause: 1, partition: 2, link: 1, connection: 1, clock: 1}
  max_down: 2
expect: pass
