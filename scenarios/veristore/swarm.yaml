# yaml-language-server: $schema=../schema.json
# Each seed draws its own faults, workload and log and table sizes. Some seeds also corrupt a disk, which makes its
# store stop serving. Only a store with synced marks always notices that (see rot-before-mark.yaml).
# Use this scenario for soak tests. The other swarm files each stress one part of the store, with the default late marks.
# Expected: pass.
version: 1
name: veristore-swarm
about: A mixture of faults drawn anew for every seed.
seed: 1
duration: 5s
settle: 0s
systems:
  store:
    model: veristore
    nodes: 2
    parameters: {marks: synced, memtable_max: 512, log_max: 200, reserve: 32768, segment_records: 64, chunk_size: 256, body_max: 900, part_min: 100, grace: 300ms, upload_ttl: 3s, tick_every: 100ms, collect_every: 300ms}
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
    duration: [1s, 2s, 2s, 5s]
    settle: [0s, 1500ms]
    machines.disk: [consumer-ssd, nvme-plp, hdd]
    network.loss: [0%, 1%, 5%]
    network.latency: [{lognormal: {median: 500us, p99: 3ms}}, {lognormal: {median: 3ms, p99: 50ms}}]
    workload.0.rate: [40/s, 100/s, 300/s]
    workload.0.keys: [2, 6, 24]
    workload.0.mix:
      - {get: 4, put: 5, delete: 1, cas: 2, batch: 2, scan: 1, put-object: 1, get-object: 1}
      - {get: 4, put: 4, delete: 2, batch: 1, scan: 1}
      - {put-object: 4, get-object: 5, head-object: 1, delete-object: 2, list-objects: 2, put-if: 3, abandon: 1}
      - {put-object: 2, get-object: 5, delete-object: 1, list-objects: 1, multipart: 4, multipart-if: 2, put-if: 2}
    faults:
      - []
      - []
      - [{every: {exponential: 900ms}, disk: {nodes: random:1, bit-rot: 1}}]
      - [{every: {exponential: 900ms}, disk: {nodes: random:1, files: "wal-*", where: tail, bit-rot: 200}}]
      - [{every: {exponential: 600ms}, for: 1s, disk: {nodes: random:1, files: "run-*", misdirected-write: 1}}]
      - [{at: 400ms, disk: {nodes: servers, full: 0B}}]
    systems.store.nodes: [1, 2, 3]
    systems.store.parameters.read_back: [true, false]
    systems.store.parameters.block: [512, 1024]
    systems.store.parameters.mark_idle: [5ms, 1s]
    systems.store.parameters.body_max: [300, 900, 8000]
    systems.store.parameters.chunk_size: [256, 256, 4000]
    systems.store.parameters.digest_every: [0, 1]
    systems.store.parameters.memtable_max: [512, 4096, 65536]
    systems.store.parameters.log_max: [20, 200, 4096]
    systems.store.parameters.segment_records: [16, 64, 256]
    systems.store.parameters.fan_in: [2, 4]
machines: {disk: consumer-ssd, restart: 200ms}
checks:
  - linearizable
expect: pass
