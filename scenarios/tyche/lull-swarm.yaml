# yaml-language-server: $schema=../schema.json
# Requests stop while the faults go on, and containers outlive the run. So no later request and no expiring container
# removes a model whose unload was lost or forgotten.
# Expected: pass.
version: 1
name: tyche-lull-swarm
about: Requests stop during the faults, and every model must still be unloaded.
seed: 1
duration: 30s
settle: 18s
systems:
  serverless:
    model: tyche
    nodes: 3
    parameters:
      functions:
        - {name: a, user: u1, load: 100ms, mb: 100, arrivals: {gap: 500ms, lull_at: 5s, lull_for: 1h}}
        - {name: b, user: u1, load: 200ms, mb: 200, arrivals: {gap: 1s, lull_at: 7s, lull_for: 1h}}
        - {name: c, user: u1, load: 300ms, mb: 300, arrivals: {gap: 1s, lull_at: 9s, lull_for: 1h}}
      debug_events: true
      policy: fixed
      fixed: 2s
      window: 2
      start: 100ms..500ms
      retry: 2s
      forget: 5s
      serve_within: 15s
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
nemesis:
  every: {exponential: 4s}
  for: 20ms..4s
  kinds: {partition: 3, crash: 2, pause: 1, link: 2, hold: 3}
  swarm: true
  wide: true
  aimed: 60%
  choose:
    faults:
      - [{at: 4s, link: {from: n1, to: [n2, n3], both: false, loss: 50%}}]  # the controller's commands
      - [{at: 5s, link: {from: n1, to: [n2, n3], both: false, loss: 100%}}]
      - [{every: {exponential: 3s}, for: 20ms..1s, crash: {nodes: n1}}]
  parameters:
    serverless:
      policy: [fixed, tyche]
      p_load: [6%, 70%]
      keep_after: [none, until-load, until-drop]
expect: pass
