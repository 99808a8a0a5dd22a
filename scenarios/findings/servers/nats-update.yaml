# yaml-language-server: $schema=../../schema.json
# NATS 2.15.3 is killed between writing a stream's new settings and their checksum. It no longer loads the stream.
# By its source, NATS 2.15.4 fixes this. `make findings-servers` gets 2.15.3.
# Passes with: --set 'faults.0.after.file=jetstream/*/meta.sum' --set expect=pass
version: 2
name: nats-update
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
    - {at: 400ms, client: c1, describe: log}
faults:
  - {after: {call: rename, file: "*/meta.inf", nth: 2}, for: 100ms, crash: {disk: keep}}
expect: {violates: verify}
