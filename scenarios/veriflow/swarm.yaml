# yaml-language-server: $schema=../schema.json
# Everything at once, differently for every seed: kinds of faults, how strong, against whom, policies, queues, and jobs from small to the whole
# cluster. Old messages arrive late, agents crash while jobs start, and an operator drains a node, claims a device and pulls one out; when the fault phase
# is over the operator undoes all that. For soaking.
# Expected: pass.
version: 1
name: veriflow-swarm
about: A mixture of faults drawn anew for every seed.
seed: 1
duration: 85s
settle: 0s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 28s, patience: 45s, flaky: 15%, final: 5%, huge: 2%, ttl: 6s, age_max: 10s, history: 200, queues: [{name: research, nominal: 3, borrow: 3, lend: 2}, {name: batch, nominal: 2, borrow: 4, lend: 2}, {name: serving, nominal: 3, borrow: 4, lend: 3, weight: 2}]}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
  loss: 0.2%
machines:
  clock: {offset: 10s, drift: 200ppm}
workload:
  - {clients: 10, rate: 8/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, reuse: 3, cancel: 2, status: 2, jobs: 1}}
  - timeout: 20s
    operations:
      - {at: 4s, client: admin, drain: n9}
      - {at: 8s, client: admin, claim: [n11, 0, 40000000000]}
      - {at: 11s, client: admin, uncordon: n9}
      - {at: 13s, client: admin, unplug: [n13, 1]}
      - {at: 26s, client: admin, uncordon: n9}
      - {at: 26s, client: admin, unclaim: claim/n11/0}
      - {at: 26s, client: admin, replug: [n13, 1]}
      - {at: 27s, client: admin, uncordon: n9}
      - {at: 27s, client: admin, unclaim: claim/n11/0}
      - {at: 27s, client: admin, replug: [n13, 1]}
faults:
  - {every: {exponential: 12s}, for: 6s, link: {from: servers, to: servers, both: false, replay: 20%, age: {exponential: 1s}}}
  - {after: AttemptState, for: 20ms..200ms, times: 60, crash: {nodes: "role:agent"}}
nemesis:
  every: {exponential: 700ms}
  for: 5ms..12s
  kinds: {partition: 3, crash: 3, pause: 2, clock: 1, link: 2, disk: 1, hold: 3}
  max_down: 5
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    duration: [10s, 20s, 85s]
    settle: [0s, 60s]
  parameters:
    cluster:
      elect: [true, true, false]
      order: [best_effort, best_effort, strict]
      share: [drf, drf, borrowed]
      history: [20, 200, 1000]
      types: [[a100, h100], [a100]]
      queues:
        - [{name: research, nominal: 3, borrow: 3, lend: 2}, {name: batch, nominal: 2, borrow: 4, lend: 2}, {name: serving, nominal: 3, borrow: 4, lend: 3, weight: 2}]
        - [{name: research, nominal: 16}]
        - [{name: research, cohort: "", nominal: 2, borrow: 0, lend: 0}, {name: batch, nominal: 4}]
      members: [1, 2, 4]
      gpus: [1, 2, 4]
      work: [200ms..1s, 500ms..4s, 6s..10s]
      flaky: [0%, 15%, 60%]
      ttl: [1s, 6s, 60s]
      grace: [200ms, 1s]
      preempt_wait: [1s, 5s]
      age_max: [3s, 10s]
      preemption: [true, true, false]
expect: pass
