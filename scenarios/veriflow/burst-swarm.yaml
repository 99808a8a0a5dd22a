# yaml-language-server: $schema=../schema.json
# Many short jobs in three seconds, with two schedulers and two controllers that often act at once. Names and devices are reused quickly.
# Expected: pass.
version: 1
name: veriflow-burst-swarm
about: A burst of short jobs, with faults and settings drawn for every seed.
seed: 1
duration: 19s
settle: 15s
systems:
  cluster:
    model: veriflow
    nodes: 12
    parameters: {collectives: true, types: [a100], until: 3s, patience: 14s, resync: 2s, tolerance: 1s, pods_ready: 4s, age_max: 3s, preempt_wait: 1s, work: 20ms..150ms}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 8, rate: 40/s, timeout: 2s, mix: {submit: 5, reuse: 3, cancel: 1}}
nemesis:
  every: {exponential: 700ms}
  for: 5ms..2s
  kinds: {partition: 2, crash: 2, pause: 2, link: 2, hold: 4}
  max_down: 3
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    faults:
      - []
      - [{at: 0s, link: {from: "role:api", to: "role:store", both: false, replay: 50%, age: {exponential: 500ms}}}]
      - [{at: 1s, link: {from: "role:api", to: "role:store", both: false, loss: 30%}}]
  parameters:
    cluster:
      elect: [true, false]
      queues:
        - [{name: research, nominal: 8}]
        - [{name: research, cohort: "", nominal: 2, borrow: 0, lend: 0}, {name: batch, nominal: 4}]
      members: [1, 2]
      gpus: [1, 2]
      ttl: [50ms, 50ms, 60s]
expect: pass
