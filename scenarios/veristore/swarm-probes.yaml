# yaml-language-server: $schema=../schema.json
# Clients send invalid, repeated and unusual requests, whose answers the API fixes, while the store restarts and the
# clock of the client that ticks goes back. Afterwards the store must delete all garbage.
# Expected: pass.
version: 1
name: veristore-swarm-probes
about: Requests that ordinary clients avoid.
seed: 1
duration: 1600ms
settle: 1s
systems:
  store:
    model: veristore
    nodes: 1
    parameters: {attempt_timeout: 20ms, part_min: 20, grace: 150ms, upload_ttl: 300ms, result_kept: 250ms, tick_every: 50ms, collect_every: 100ms, group_window: 100us}
network: {latency: {lognormal: {median: 200us, p99: 1ms}}}
workload:
  - {system: store, clients: 2, rate: 30/s, keys: 1, mix: {probe: 1}, timeout: 400ms, until: 500ms}
nemesis:
  every: {exponential: 200ms}
  for: 1ms..50ms
  kinds: {crash: 2, pause: 1}
  max_down: 1
  aimed: 50%
  choose:
    faults:
      - []
      - [{at: 100ms, for: 100ms, clock: {nodes: clients, jump: 200ms}}]
    systems.store.parameters.sessions: [true, false]
    systems.store.parameters.memtable_max: [1024, 65536]
machines: {disk: nvme-plp, restart: 5ms}
expect: pass
