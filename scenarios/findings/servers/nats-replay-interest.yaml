# yaml-language-server: $schema=../../schema.json
# Three servers run with `sync_interval: always`, and one is killed.
# NATS 2.15.3 replays old messages for a newer consumer, and so drops acknowledged ones.
# `make findings-servers` gets this version.
# Passes with: --set 'systems.log.parameters.options={}' --set expect=pass
version: 2
name: nats-replay-interest
duration: 20s  # an election can take nine seconds
settle: 2s
systems:
  log:
    model: nats
    nodes: 3
    parameters: {installation: nats-2.15.3, client: "replayed:Client", options: {jetstream.sync_interval: always}}
workload:
  timeout: 6s
  operations:
    - {at: 2s, client: c1, subscribe: log}
faults:
  - {at: 8s, for: 100ms, crash: {nodes: n2, disk: keep}}
expect: {violates: verify}
