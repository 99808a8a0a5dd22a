# yaml-language-server: $schema=../schema.json
# One busy dispatcher restarts often. The nodes' replies take almost as long as its timeout, so sub-batches stay open,
# and old replies arrive again. Most seeds use one pair per sub-batch: then any reply has the size of any other.
# Expected: pass.
version: 1
name: rfid-moe-serving-swarm
about: Very short runs with heavy traffic, restarts of the dispatcher, and late and repeated replies.
seed: 1
duration: 4s
settle: 0s
systems:
  moe: {model: rfid_moe, nodes: 6, parameters: {controllers: 1, dispatchers: 1, layers: 1, warm: 600ms, attention: 2ms}}
network:
  latency: {lognormal: {median: 150us, p99: 600us}}
workload:
  - {clients: 5, rate: 30/s, mix: {ask: 1}, timeout: 500ms}
faults:
  - {every: 700ms, for: 5ms..50ms, crash: {nodes: "role:dispatcher"}}
  - {every: {exponential: 1s}, for: 5ms..50ms, crash: {nodes: "role:hottest"}}
  - {at: 0s, link: {from: "role:expert", to: "role:dispatcher", both: false, latency: 30ms, replay: 100%, age: {exponential: 1s}}}
  - {at: 0s, straggle: {from: "role:expert", to: "role:dispatcher", share: 50%, max_delay: 1s}}
  - {at: 0s, link: {from: clients, to: "role:dispatcher", both: false, duplicate: 10%}}
nemesis:
  every: {exponential: 800ms}
  for: 5ms..500ms
  kinds: {partition: 1, crash: 4, pause: 1, hold: 2}
  max_down: 3
  swarm: true
  aimed: 60%
  stragglers: 50%
  parameters: {moe: {batch: [1, 1, 1, 4], top: [1, 1, 1, 3], replicas: [0, 2], shadows: [true, false], patience: [0s, 10ms]}}
expect: pass
