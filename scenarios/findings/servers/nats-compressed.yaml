# yaml-language-server: $schema=../../schema.json
# NATS 2.15.3 is killed when it has compressed a full block, and the next one is still empty. It then appends
# records to the compressed block, and after one more kill it never loads the stream again.
# By its source, NATS 2.15.4 fixes this. `make findings-servers` gets 2.15.3.
# Passes with: --set 'faults.0.after={call: write, file: "*/2.blk"}' --set expect=pass
version: 2
name: nats-compressed
machines: {disk: gp3}
duration: 2s
settle: 500ms
systems:
  log:
    model: nats
    parameters:
      installation: nats-2.15.3
      client: "archive:Compressed"
      options: {jetstream.sync_interval: always, jetstream.key: secret}
workload:
  timeout: 200ms
  operations:
    - {at: 100ms, client: c1, create: log}
    - {at: 200ms, client: c1, send: log}
    - {at: 300ms, client: c1, send: log}
    - {at: 400ms, client: c1, send: log}
    - {at: 800ms, client: c1, send: log}
faults:
  - {after: {call: rename, file: "*/1.blk"}, for: 100ms, crash: {disk: keep}}
  - {at: 1s, for: 100ms, crash: {nodes: n1, disk: keep}}
expect: {violates: verify}
