# yaml-language-server: $schema=../schema.json
# Short runs of two GPU nodes with short timeouts. Tenants stop when the faults heal, so nothing hides a job that stands still.
# Each seed also draws one of: machines that die permanently, empty disks, or one kind of server that restarts often while old messages come again.
# `patience` allows 6 s to notice a dead node, 5 s for a job that got in meanwhile, and 5 s for the job's own work.
# The empty disks expose the mutant `counts-starts`.
# Expected: pass.
version: 1
name: veriflow-small-swarm
about: Short runs of a small cluster, with faults and settings drawn for every seed.
seed: 1
duration: 26s
settle: 17s
systems:
  cluster:
    model: veriflow
    nodes: 10
    parameters: {collectives: true, schedulers: 1, controllers: 1, types: [a100], until: 9s, patience: 16s, resync: 2s, tolerance: 1s, pods_ready: 4s, age_max: 3s, preempt_wait: 1s, retries: 2, final: 5%, huge: 2%}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines:
  clock: {offset: 10s, drift: 200ppm}
workload:
  - {clients: 3, rate: 3/s, timeout: 3s, mix: {submit: 6, twice: 1, again: 1, other: 1, reuse: 4, cancel: 3, status: 1, jobs: 1}}
  - timeout: 3s
    operations:
      - {at: 1000ms, client: hands, unplug: [n7, 1]}
      - {at: 1700ms, client: hands, replug: [n7, 1]}
      - {at: 2800ms, client: hands, unplug: [n7, 1]}
      - {at: 3500ms, client: hands, replug: [n7, 1]}
      - {at: 4600ms, client: hands, unplug: [n7, 1]}
      - {at: 5300ms, client: hands, replug: [n7, 1]}
      - {at: 6400ms, client: hands, unplug: [n7, 1]}
      - {at: 7100ms, client: hands, replug: [n7, 1]}
      - {at: 2s, client: admin, drain: n9}
      - {at: 3s, client: admin, claim: [n9, 0, 40000000000]}
      - {at: 4s, client: admin, uncordon: n9}
      - {at: 8s, client: admin, uncordon: n9}
nemesis:
  every: {exponential: 600ms}
  for: 20ms..8s
  kinds: {partition: 3, crash: 3, pause: 1, clock: 1, link: 2, disk: 1, hold: 4}
  max_down: 5
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    faults:
      - [{every: {exponential: 3s}, for: 4s..7s, crash: {nodes: "role:agent"}}]
      - [{every: {exponential: 700ms}, times: 1, crash: {nodes: [n9, n10], restart: never}}]
      - [{every: {exponential: 3s}, times: 1, crash: {nodes: n10, restart: never}}]
      - - {every: {exponential: 3s}, for: 20ms..1s, crash: {nodes: "role:runtime", disk: wipe}}
        - {every: {exponential: 3s}, for: 20ms..1s, crash: {nodes: "role:runtime"}}
        - {every: {exponential: 5s}, for: 2s, clock: {nodes: "role:runtime", jump: 1h}}
      - - {every: {exponential: 1500ms}, for: 5ms..300ms, crash: {nodes: "role:api"}}
        - {at: 0s, link: {from: servers, to: servers, loss: 5%, replay: 50%, age: {exponential: 2s}}}
      - - {after: AttemptState, for: 20ms..200ms, times: 30, crash: {nodes: "role:agent"}}
      - - {every: {exponential: 2s}, for: 20ms..2s, crash: {nodes: ["role:scheduler", "role:controller"]}}
        - {every: {exponential: 3s}, for: 1s..4s, partition: {groups: [["role:store"], [n2]]}}
      - - {every: {exponential: 2s}, for: 1s..4s, partition: {groups: [["role:store"], [n3]]}}
        - {every: {exponential: 2s}, for: 1s..3s, crash: {nodes: n2}}
      - - {at: 0s, link: {from: servers, to: servers, replay: 30%, age: {exponential: 2s}}}
  parameters:
    cluster:
      elect: [true, false]
      order: [best_effort, best_effort, strict]
      history: [10, 200]
      compact: [20, 1000]
      queues:
        - [{name: research, nominal: 3, borrow: 5, lend: 3}, {name: batch, nominal: 3, borrow: 5, lend: 3}, {name: serving, nominal: 2, borrow: 6, lend: 2, weight: 2}]
        - [{name: research, nominal: 8}]
        - [{name: research, cohort: "", nominal: 2, borrow: 0, lend: 0}, {name: batch, nominal: 4}]
      members: [1, 2, 2]
      gpus: [1, 2, 4]
      work: [100ms..500ms, 500ms..3s, 4s..5s]
      preempt_wait: [500ms, 1s]
      flaky: [0%, 40%]
      ttl: [100ms, 2s]
expect: pass
