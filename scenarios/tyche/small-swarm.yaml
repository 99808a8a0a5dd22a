# yaml-language-server: $schema=../schema.json
# Short runs of one or two workers with little memory and short keep-alives. Some clients give up early.
# Each seed also draws one of: empty disks, a worker that dies for good, crashing containers, or lost and repeated messages.
# Large functions stop being called when the faults heal, because a request waits as long as another user keeps the memory warm.
# Expected: pass.
version: 1
name: tyche-small-swarm
about: Short runs of a small cluster, with faults and settings drawn for every seed.
seed: 1
duration: 45s
settle: 28s
systems:
  serverless:
    model: tyche
    nodes: 3
    parameters:
      functions: [{name: a, load: 200ms, mb: 200}]
      debug_events: true
      ram_mb: 2048
      gpus: 1
      fixed: 3s
      start: 100ms..500ms
      retry: 2s
      forget: 5s
      serve_within: 25s
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {clock: {offset: 500ms, drift: 200ppm}}
workload:
  - {clients: 2, rate: 1/s, keys: 2, timeout: 1s, until: 16s, mix: {invoke: 1}}
nemesis:
  every: {exponential: 1500ms}
  for: 20ms..8s
  kinds: {partition: 3, crash: 2, pause: 1, clock: 2, link: 2, hold: 3}
  max_down: 3
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    systems.serverless.nodes: [2, 3]
    faults:
      - []
      - - {every: {exponential: 3s}, for: 20ms..1s, crash: {nodes: random:1, disk: wipe}}
        - {every: {exponential: 8s}, for: 4s, clock: {nodes: servers, jump: 1h}}
      - [{every: {exponential: 8s}, times: 1, crash: {nodes: n3, restart: never}}]
      - - {every: {exponential: 2s}, call: models.tyche.faults:crash_container}
        - {every: {exponential: 3s}, for: 2s, call: models.tyche.faults:claim_memory}
      - - {at: 0s, link: {from: servers, to: servers, loss: 10%, replay: 50%, age: {exponential: 3s}}}
        - {every: {exponential: 5s}, for: 3s..5s, link: {from: n2, to: n1, loss: 100%}}
  parameters:
    serverless:
      functions:
        - - {name: a, user: u1, load: 200ms, mb: 200, arrivals: {gap: 1s}}
          - {name: b, user: u1, load: 500ms, mb: 400, arrivals: {gap: 2s, burst_every: 10s, burst_count: 6, burst_spread: 0s}}
        - - {name: a, user: u1, load: 100ms, mb: 100, arrivals: {gap: 2s, lull_at: 16s, lull_for: 1h}}
          - {name: b, user: u2, load: 200ms, mb: 1900, arrivals: {gap: 2s, lull_at: 16s, lull_for: 1h}}
        - - {name: a, user: u1, load: 300ms, mb: 900, arrivals: {gap: 2s}}
          - {name: b, user: u1, load: 500ms, mb: 1200, arrivals: {gap: 2s, lull_at: 16s, lull_for: 1h}}
          - {name: c, user: u1, load: 200ms, mb: 9000, gpu: true, arrivals: {gap: 2s}}
      ram_mb: [2048, 2048, 4096]
      policy: [tyche, tyche, tyche, tyche, fixed, greedy-dual, clairvoyant]
      keep_alive: [2s, 5s]
      gpus: [1, 2]
      estimator: [count, count, gaps, calibrated]
      reset: [true, true, false]
      window: [2, 5, 20]
      keep_after: [none, none, until-load, until-drop]
      windows: [volatile, saved]
      lost_after: [2s, 3s]
expect: pass
