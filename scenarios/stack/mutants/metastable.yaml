# yaml-language-server: $schema=../../schema.json
# The engine pauses for 9 s. It then works through requests whose callers have timed out, so new requests time out too
# and the overload sustains itself. A bounded queue would end it at once.
# Expected: violates goodput.
version: 1
name: stack-metastable
about: An unbounded queue keeps an engine overloaded after a pause.
seed: 1
duration: 26s
settle: 13s
systems:
  stack: {model: stack, mutant: queues-unbounded, parameters: {size: small, inference: stand_in, gpus: stand_in, engine_places: 3, engine_time: 400ms..600ms, patience: 2s}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 12, rate: 72/m, keys: 1, mix: {ask: 1}, timeout: 6s}
faults:
  - {at: 2s, for: 9s, pause: {nodes: "role:serving/engine"}}
expect: {violates: goodput}
