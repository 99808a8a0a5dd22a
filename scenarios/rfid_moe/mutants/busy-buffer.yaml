# yaml-language-server: $schema=../../schema.json
# A node dies, and the others have no room for its experts, so they fetch them on demand. Claims of memory then evict
# the staging buffers while work waits for them.
version: 1
name: rfid-moe-mutant-busy-buffer
about: A claim evicts a staging buffer that is in use.
seed: 1
duration: 4s
settle: 0s
systems:
  moe: {model: rfid_moe, nodes: 6, parameters: {controllers: 1, dispatchers: 1, layers: 1, warm: 500ms, attention: 1ms, compute: 4ms, vram: 500MiB, shadows: false, replicas: 0, images: 3}}
network: {latency: 200us}
workload:
  - {clients: 4, rate: 40/s, mix: {ask: 1}, timeout: 1s}
faults:
  - {at: 500ms, crash: {nodes: n6, restart: never}}
  - {every: 700ms, for: 500ms, call: models.rfid_moe.faults:claim_vram}
expect: pass
