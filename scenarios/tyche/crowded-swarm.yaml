# yaml-language-server: $schema=../schema.json
# Five functions of one user compete for little memory, so models are displaced and evicted. Requests run for a while, so
# loads are postponed. Each seed draws one of: reordered messages, restarts of the controller, silent workers, or claims of memory.
# Expected: pass.
version: 1
name: tyche-crowded-swarm
about: Preloads compete for memory, with faults and settings drawn for every seed.
seed: 1
duration: 40s
settle: 0s
systems:
  serverless:
    model: tyche
    nodes: 3
    parameters:
      functions:
        - {name: a, load: 300ms, mb: 500, execution: 400ms, arrivals: {gap: 2s}}
        - {name: b, load: 900ms, mb: 700, execution: 100ms, arrivals: {gap: 3s}}
        - {name: c, load: 1500ms, mb: 900, execution: 800ms, arrivals: {gap: 4s, process: h2}}
        - {name: d, load: 400ms, mb: 9000, gpu: true, arrivals: {gap: 3s}}
        - {name: e, load: 200ms, mb: 8000, gpu: true, arrivals: {gap: 4s}}
      debug_events: true
      gpus: 1
      start: 100ms..500ms
      fixed: 4s
      forget: 2s
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
nemesis:
  every: {exponential: 5s}
  for: 20ms..6s
  kinds: {partition: 2, crash: 2, pause: 1, clock: 1, link: 2, hold: 3}
  swarm: true
  aimed: 60%
  choose:
    systems.serverless.nodes: [2, 3, 4]
    faults:
      - [{at: 0s, link: {from: servers, to: servers, loss: 10%, latency: {lognormal: {median: 100ms, p99: 3s}}}}]
      - [{every: {exponential: 6s}, for: 20ms..500ms, crash: {nodes: n1, disk: lose-unsynced}}]
      - [{every: 10s, for: 4s..8s, partition: {isolate: n2}}]
      - - {every: {exponential: 4s}, for: 2s, call: models.tyche.faults:claim_memory}
        - {every: {exponential: 4s}, for: 2s, call: models.tyche.faults:claim_gpu}
        - {every: {exponential: 5s}, call: models.tyche.faults:crash_container}
  parameters:
    serverless:
      ram_mb: [2048, 3072]
      gpus: [1, 2]
      policy: [tyche, tyche, tyche, tyche, fixed, always, greedy-dual]
      rate: [window, window, known]
      window: [2, 3]
      p_load: [6%, 50%]
      keep_after: [none, none, until-load, until-drop]
      windows: [volatile, saved]
      keep_alive: [3s, 60s]
      retry: [1s, 10s]
expect: pass
