# yaml-language-server: $schema=../schema.json
# Slow nodes have work queued while claims of memory and moves evict their shards. A slow bus makes loads and fetches
# long. Some seeds restart the only controller or the busiest node instead.
# There is no settle phase, so only the safety checks judge.
# Expected: pass.
version: 1
name: rfid-moe-eviction-swarm
about: Evictions and loads race with heavy traffic, with faults and settings drawn for every seed.
seed: 1
duration: 3s
settle: 0s
systems:
  moe: {model: rfid_moe, nodes: 6, parameters: {controllers: 1, dispatchers: 1, warm: 300ms, attention: 2ms, layers: 1, lease: 400ms, tick: 30ms, retry: 100ms, rebalance: 300ms, imbalance: 101, drift: 200ms}}
network:
  latency: {lognormal: {median: 150us, p99: 600us}}
workload:
  - {clients: 4, rate: 30/s, mix: {ask: 1}, timeout: 1s}
nemesis:
  every: {exponential: 1s}
  for: 5ms..500ms
  kinds: {crash: 2, pause: 1, hold: 3}
  swarm: true
  aimed: 60%
  choose:
    faults:
      - - {every: {exponential: 400ms}, for: 200ms..600ms, call: models.rfid_moe.faults:claim_vram}
        - {every: {exponential: 500ms}, for: 500ms, call: models.rfid_moe.faults:slow_bus}
      - - {every: {exponential: 400ms}, for: 200ms..600ms, call: models.rfid_moe.faults:claim_vram}
        - {every: {exponential: 500ms}, for: 300ms, call: models.rfid_moe.faults:slow_node}
        - {at: 0s, link: {from: "role:dispatcher", to: "role:expert", both: false, replay: 30%, age: {exponential: 300ms}}}
      - - {every: {exponential: 500ms}, for: 5ms..30ms, crash: {nodes: n2}}
      - - {every: {exponential: 700ms}, for: 100ms..500ms, crash: {nodes: "role:hottest"}}
        - {every: {exponential: 200ms}, for: 1s, call: models.rfid_moe.faults:slow_bus}
  parameters: {moe: {compute: [200us, 4ms], vram: [500MiB, 700MiB, 1200MiB], images: [1, 2], patience: [0s, 10ms, 10ms], shadows: [true, false]}}
expect: pass
