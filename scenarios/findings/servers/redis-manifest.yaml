# yaml-language-server: $schema=../../schema.json
# Syncs fail for a moment, from the last step of a rewrite of the log on. Redis 8.8 deletes the file that its manifest
# now names, and does not start again. `make findings-servers` gets this version.
# Passes with: --set faults.0.after.call=create --set expect=pass
version: 2
name: redis-manifest
duration: 3s
settle: 500ms
systems:
  kv:
    model: redis
    parameters:
      installation: redis-8.8.0
      options: {appendonly: true, appendfsync: always, auto-aof-rewrite-min-size: 500}
workload: {clients: 1, rate: 40/s, keys: 3, timeout: 200ms}
faults:
  - {after: {call: rename, file: "*.manifest", nth: 2}, for: 300ms, disk: {failing-fsync: 100}}
recovery: {within: 15s}
checks:
  - never-prints: Unable to obtain the AOF file
expect: {violates: never-prints}
