# yaml-language-server: $schema=../../schema.json
# NATS 2.15.3 restarts with encryption turned on, and is killed when it has written the key of an old block. The next
# start takes the plain block for a damaged one, and deletes its messages.
# `make findings-servers` gets this version.
# Passes with: --set faults.1.after.call=write --set 'faults.1.after.file=jetstream/*/1.key.tmp' --set expect=pass
version: 2
name: nats-encrypt
duration: 3s
settle: 500ms
systems:
  log:
    model: program
    parameters:
      command: [sh, -c, "[ -e jetstream ] && conf=encrypted || conf=plain; exec /app/build/nats-server -c $conf"]
      files:
        plain: "jetstream {store_dir: /data, sync_interval: always}"
        encrypted: "jetstream {store_dir: /data, sync_interval: always, key: secret}"
      ready: Server is ready
      client: "archive:Client"
workload:
  timeout: 200ms
  operations:
    - {at: 100ms, client: c1, create: log}
    - {at: 200ms, client: c1, send: log}
    - {at: 300ms, client: c1, send: log}
    - {at: 400ms, client: c1, send: log}
faults:
  - {at: 500ms, for: 100ms, deploy: {nodes: n1}}
  - {after: {call: rename, file: "*/1.key"}, for: 100ms, crash: {disk: keep}}
expect: {violates: verify}
