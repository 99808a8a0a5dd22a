# yaml-language-server: $schema=../schema.json
# Requests are slow while the state that they were based on keeps changing, so the receiver's preconditions decide.
# Each seed draws which requests are slow, and how often runtimes restart. Nodes are drained, GPUs fail, and jobs are canceled or time out.
# There is no settle phase, so only the safety checks judge.
# Expected: pass.
version: 1
name: veriflow-race-swarm
about: Slow requests race with restarts, drains and cancellations.
seed: 1
duration: 5s
settle: 0s
systems:
  cluster:
    model: veriflow
    nodes: 11
    parameters: {collectives: true, controllers: 1, types: [a100], elect: false, renew: 300ms, lost: 1500ms, tolerance: 300ms, bookmark: 200ms, call_timeout: 250ms, grace: 100ms, backoff: 20ms, checkpoint_every: 100ms, age_max: 2s, preempt_wait: 500ms, retries: 6, flaky: 30%, final: 10%, ttl: 100ms}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 3, rate: 10/s, timeout: 1s, mix: {submit: 5, reuse: 2, cancel: 5}}
  - timeout: 1s
    operations:
      - {at: 600ms, client: admin, drain: n8}
      - {at: 850ms, client: admin, uncordon: n8}
      - {at: 1000ms, client: technician, unplug: [n10, 0]}
      - {at: 1250ms, client: technician, replug: [n10, 0]}
      - {at: 1500ms, client: admin, cordon: n8}
      - {at: 1750ms, client: admin, uncordon: n8}
      - {at: 1900ms, client: technician, unplug: [n8, 0]}
      - {at: 2150ms, client: technician, replug: [n8, 0]}
      - {at: 2400ms, client: admin, drain: n10}
      - {at: 2650ms, client: admin, uncordon: n10}
      - {at: 2800ms, client: technician, unplug: [n10, 0]}
      - {at: 3050ms, client: technician, replug: [n10, 0]}
      - {at: 3300ms, client: admin, cordon: n10}
      - {at: 3550ms, client: admin, uncordon: n10}
      - {at: 3700ms, client: technician, unplug: [n8, 0]}
      - {at: 3950ms, client: technician, replug: [n8, 0]}
      - {at: 1500ms, client: accountant, quota: [research, 2]}
      - {at: 2500ms, client: accountant, quota: [research, 5]}
      - {at: 200ms, client: server, claim: [n10, 3, 40000000000]}
      - {at: 300ms, client: server, unclaim: claim/n10/3}
      - {at: 400ms, client: server, claim: [n10, 3, 40000000000]}
      - {at: 1200ms, client: server, unclaim: claim/n10/3}
      - {at: 1300ms, client: server, claim: [n10, 3, 40000000000]}
      - {at: 1900ms, client: server, unclaim: claim/n10/3}
nemesis:
  every: {exponential: 2s}
  for: 5ms..1s
  kinds: {pause: 1, hold: 2}
  swarm: true
  wide: true
  aimed: 60%
  choose:
    faults:
      - - {at: 0s, link: {from: [n4, n5], to: [n2, n3], both: false, reorder: 60%, window: 300ms}}  # schedulers to API servers
        - {every: {exponential: 600ms}, for: 5ms..30ms, crash: {nodes: n9}}
        - {every: {exponential: 600ms}, for: 5ms..30ms, crash: {nodes: n11}}
      - - {at: 0s, link: {from: [n8, n10], to: [n9, n11], both: false, reorder: 40%, window: 2s}}  # agents to runtimes
      - - {at: 0s, link: {from: [n8, n10], to: [n9, n11], both: false, reorder: 40%, window: 2s}}
        - {at: 0s, link: {from: [n9, n11], to: n7, both: false, reorder: 50%, window: 500ms}}  # runtimes to the checkpoint server
        - {every: {exponential: 2s}, for: 5ms..30ms, crash: {nodes: n9}}
      - - {at: 0s, link: {from: [n4, n5, n6, n8, n10], to: [n2, n3], both: false, reorder: 30%, window: 1s, replay: 30%, age: {exponential: 500ms}}}  # all writers
        - {at: 0s, link: {from: clients, to: [n2, n3], both: false, replay: 80%, age: {exponential: 500ms}}}
        - {every: {exponential: 1s}, for: 5ms..30ms, crash: {nodes: n9}}
  parameters:
    cluster:
      queues:
        - [{name: research, nominal: 4, borrow: 4, lend: 4}, {name: batch, nominal: 4, borrow: 4, lend: 4}]
        - [{name: research, nominal: 8}]
      members: [1, 2]
      gpus: [1, 2]
      work: [50ms..400ms, 300ms..1s]
      pods_ready: [300ms, 300ms, 10s]
expect: pass
