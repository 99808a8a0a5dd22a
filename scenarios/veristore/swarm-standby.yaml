# yaml-language-server: $schema=../schema.json
# A primary and its standby run under a different mix of faults for each seed. Clients stop early, and the standby has
# to catch up in the settle phase.
# Expected: pass.
version: 1
name: veristore-swarm-standby
about: A store with a standby in a mixture of faults drawn anew for every seed.
seed: 1
duration: 5s
settle: 3200ms
systems:
  store: {model: veristore, nodes: 2, parameters: {memtable_max: 512, log_max: 200, reserve: 32768, segment_records: 64, standby: true, snapshot_every: 300ms}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  loss: 0.5%
workload:
  - {system: store, clients: 6, rate: 300/s, keys: 8, mix: {get: 4, put: 5, delete: 1, cas: 2, batch: 2, scan: 1}, timeout: 1s}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..900ms
  kinds: {crash: 6, disk: 4, pause: 1, clock: 1, link: 2, hold: 2}
  max_down: 4
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 70%
  choose:
    duration: [4500ms, 6s]
    workload.0.until: [1s, 2s, 3s]
    faults:
      - []
      - [{at: 0s, link: {from: clients, to: servers, both: false, duplicate: 80%, window: 40ms}}, {every: {exponential: 200ms}, for: 1ms..10ms, crash: {nodes: random:1, disk: keep}}]
      - [{at: 800ms, for: 100ms, crash: {nodes: n2, disk: wipe}}]
    workload.0.timeout: [40ms, 1s]
    machines.disk: [consumer-ssd, nvme-plp, hdd]
    network.loss: [0%, 1%, 5%]
    network.latency: [{lognormal: {median: 500us, p99: 3ms}}, {lognormal: {median: 3ms, p99: 50ms}}]
    workload.0.rate: [40/s, 150/s]
    workload.0.keys: [2, 6, 24, 100]
    systems.store.parameters.memtable_max: [512, 4096, 65536]
    systems.store.parameters.log_max: [20, 200, 4096]
    systems.store.parameters.segment_records: [16, 64, 256]
    systems.store.parameters.fan_in: [2, 4]
machines: {disk: consumer-ssd, restart: 200ms}
checks:
  - linearizable
expect: pass
