# yaml-language-server: $schema=../schema.json
# Long jobs compete for two small nodes, and there is no fault. The checks of fairness, drains and reservations excuse
# the time after a fault, so they judge most strictly here. An operator drains a node and lowers a quota.
# Expected: pass.
version: 1
name: veriflow-policy-swarm
about: Contention without faults, with policies and queues drawn for every seed.
seed: 1
duration: 14s
settle: 0s
systems:
  cluster:
    model: veriflow
    nodes: 9
    parameters: {collectives: true, apis: 1, schedulers: 1, controllers: 1, elect: false, until: 8s, resync: 1s, preempt_wait: 500ms, ttl: 4s, final: 10%, flaky: 20%, huge: 3%}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 2, rate: 4/s, timeout: 1s, mix: {submit: 8, cancel: 2, foreign: 1}}
  - timeout: 1s
    operations:
      - {at: 2s, client: admin, drain: n6}
      - {at: 4500ms, client: admin, uncordon: n6}
      - {at: 5s, client: admin, quota: [research, 2]}
      - {at: 6s, client: admin, quota: [research, 4]}
nemesis:
  every: 1h
  kinds: {pause: 1}
  swarm: true
  parameters:
    cluster:
      types: [[a100], [a100], [a100, h100]]
      order: [best_effort, best_effort, strict]
      share: [drf, drf, borrowed]
      fair_sharing: [true, true, false]
      queues:
        - [{name: research, nominal: 4, borrow: 4, lend: 4}, {name: batch, nominal: 4, borrow: 4, lend: 4}]
        - [{name: research, nominal: 4, borrow: 3, lend: 1}, {name: batch, nominal: 2, borrow: 6, lend: 2, weight: 0}, {name: serving, nominal: 2, borrow: 1, lend: 2, weight: 2}]
        - [{name: research, cohort: "", nominal: 4, borrow: 4}, {name: batch, cohort: "", nominal: 4, borrow: 4}]
      members: [2, 3]
      gpus: [1, 1, 2]
      work: [300ms..3s, 3s..12s]
      age_max: [2s, 20s]
expect: pass
