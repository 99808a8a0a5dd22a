# yaml-language-server: $schema=../../schema.json
# NATS 2.15.3 acknowledges a purge without syncing its renames. A power cut 100 ms later brings the messages back.
# On ext4, the window ends with the next journal commit, by default within 5 s. Version 3 models that limit.
# `make findings-servers` gets this version.
# Passes with: --set faults.0.crash.disk=keep --set expect=pass
version: 2
name: nats-purge
duration: 2s
settle: 500ms
systems:
  log:
    model: nats
    parameters:
      installation: nats-2.15.3
      client: "archive:Client"
      options: {jetstream.sync_interval: always}
workload:
  timeout: 200ms
  operations:
    - {at: 100ms, client: c1, create: log}
    - {at: 200ms, client: c1, send: log}
    - {at: 300ms, client: c1, send: log}
    - {at: 400ms, client: c1, purge: log}
faults:
  - {at: 500ms, for: 100ms, crash: {nodes: n1, disk: lose-unsynced}}
expect: {violates: verify}
