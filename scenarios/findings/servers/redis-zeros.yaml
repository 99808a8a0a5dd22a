# yaml-language-server: $schema=../../schema.json
# The power fails during a SET, and the end of its value does not reach the disk. Redis 8.8 loads it without a warning,
# and serves a value that nobody wrote in place of the acknowledged one. `make findings-servers` gets this version.
# Passes with: --set faults.0.crash.disk=torn --set expect=pass
version: 2
name: redis-zeros
seed: 4  # 2 of the first 20 seeds leave this state
duration: 2s
settle: 500ms
systems:
  kv:
    model: redis
    parameters: {installation: redis-8.8.0, client: "documents:Client", options: {appendonly: true, appendfsync: always}}
workload: {clients: 1, rate: 30/s, keys: 1, mix: {get: 4, put: 1}, timeout: 200ms}
faults:
  - {after: {call: write, file: "*.incr.aof", nth: 3}, for: 10ms, crash: {disk: reordered}}
recovery: {within: 2s}
checks: [linearizable]
expect: {violates: linearizable}
