# yaml-language-server: $schema=../schema.json
# Five busy seconds with short leases, short logs and no settle phase, so only the safety checks judge.
# Each seed also draws a kind of server that restarts often or is cut off, while old messages come again.
# Expected: pass.
version: 1
name: veriflow-quick-swarm
about: Very short runs for the safety checks, with faults and settings drawn for every seed.
seed: 1
duration: 5s
settle: 0s
systems:
  cluster:
    model: veriflow
    nodes: 11
    parameters: {collectives: true, controllers: 1, types: [a100], renew: 300ms, lost: 700ms, tolerance: 300ms, leader: 1s, call_timeout: 200ms, checkpoint_every: 150ms, age_max: 1s, preempt_wait: 1s, retries: 1, final: 10%, flaky: 30%, history: 10, compact: 15}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 3, rate: 8/s, timeout: 1s, mix: {submit: 5, twice: 1, again: 1, other: 1, reuse: 3, cancel: 3, status: 3, jobs: 1, foreign: 1}}
  - timeout: 1s
    operations:
      - {at: 900ms, client: technician, unplug: [n8, 1]}
      - {at: 1400ms, client: technician, replug: [n8, 1]}
      - {at: 1s, client: admin, claim: [n10, 3, 40000000000]}
      - {at: 1500ms, client: admin, unclaim: claim/n10/3}
      - {at: 1600ms, client: admin, claim: [n10, 3, 40000000000]}
      - {at: 1700ms, client: admin, claim: [n10, "03", 50000000000]}  # a second claim on device 3, which does not fit
      - {at: 1800ms, client: admin, claim: [n10, "003", 40000000000]}  # a third, which fits
      - {at: 2s, client: admin, drain: n10}
      - {at: 2300ms, client: admin, uncordon: n10}
      - {at: 3s, client: admin, quota: [research, 2]}
nemesis:
  every: {exponential: 600ms}
  for: 5ms..2s
  kinds: {partition: 2, crash: 3, pause: 2, link: 2, disk: 1, hold: 5}
  max_down: 3
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    faults:
      - - {every: {exponential: 1s}, for: 5ms..100ms, crash: {nodes: ["role:store", "role:checkpoints"]}}
        - {at: 0s, link: {from: "role:api", to: "role:store", both: false, replay: 30%, age: {exponential: 1s}}}
      - - {every: {exponential: 700ms}, for: 5ms..50ms, crash: {nodes: "role:api"}}
        - {at: 0s, link: {from: "role:api", to: "role:store", latency: 30ms, replay: 80%, age: {exponential: 700ms}}}
      - - {every: {exponential: 1500ms}, for: 5ms..200ms, crash: {nodes: "role:busy"}}
        - {at: 0s, link: {from: "role:agent", to: servers, replay: 50%, age: {exponential: 500ms}}}
      - - {every: {exponential: 1500ms}, for: 1s..2s, pause: {nodes: n8}}
        - {at: 0s, link: {from: n8, to: n9, both: false, replay: 100%, age: {exponential: 300ms}}}
      - - {at: 0s, link: {from: servers, to: servers, reorder: 30%, window: 100ms, replay: 10%, age: {exponential: 500ms}}}
  parameters:
    cluster:
      elect: [true, false]
      share: [drf, borrowed]
      queues:
        - [{name: research, nominal: 4, borrow: 4, lend: 3}, {name: batch, nominal: 3, borrow: 5, lend: 3, weight: 2}]
        - [{name: research, nominal: 8}]
      members: [2, 3]
      gpus: [1, 3]
      work: [50ms..400ms, 300ms..2s]
      ttl: [50ms, 1s]
expect: pass
