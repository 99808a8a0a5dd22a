# yaml-language-server: $schema=../schema.json
# No server fails. Another workload holds a claim for long, and then other experts become popular.
# The claim must be granted, and the replicas must follow the load.
# Expected: pass.
version: 1
name: rfid-moe-steady-swarm
about: A long claim and a shift of the traffic, with settings drawn for every seed.
seed: 1
duration: 22s
settle: 15s
systems:
  moe: {model: rfid_moe, nodes: 7, parameters: {controllers: 1, dispatchers: 1, layers: 1, warm: 500ms, rebalance: 1s, full_within: 2s, tick: 200ms, beat: 200ms, dead_after: 600ms}}
network:
  latency: {lognormal: {median: 150us, p99: 600us}}
workload:
  - {clients: 2, rate: 5/s, mix: {ask: 1}, timeout: 6s}
faults:
  - {at: 1s, for: 5s, call: models.rfid_moe.faults:claim_vram}
  - {at: 6s, call: models.rfid_moe.faults:shift_traffic}
nemesis:
  every: 1h
  kinds: {pause: 1}
  swarm: true
  parameters: {moe: {vram: [800MiB, 1200MiB], replicas: [2, 3], top: [1, 2], zipf: [1000, 2000], zones: [1, 3], patience: [0s, 10ms]}}
expect: pass
