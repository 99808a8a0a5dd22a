# yaml-language-server: $schema=../schema.json
# Faults, timeouts, limits and the flakiness of services are drawn anew for every seed. Short runs have no settle phase.
# Long ones settle without load, so that new runs cannot hide a stalled one.
# Expected: pass.
version: 1
name: agentflow-swarm
about: A mixture of faults drawn anew for every seed.
seed: 1
duration: 34s
settle: 0s
systems:
  flow:
    model: agentflow
    nodes: 7
    parameters: {silent: 5%, late: 5%, late_by: 2s, invalid: 3%, flaky_until: 8s, patience: 25s, decision_timeout: 1s, start_to_close: 1500ms, cap: 1s}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 5, rate: 8/s, timeout: 4s, until: 8s}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..4s
  kinds: {partition: 3, crash: 3, pause: 2, clock: 2, link: 3, hold: 3}
  max_down: 7
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    duration: [4s, 8s, 34s]
    settle: [26s]  # left out of the short runs, where it does not fit
    workload.0.mix: [{}, {}, {trip: 1, cancel-trip: 3, fan: 1}, {reminder: 2, chain: 1}]
    network.latency: [{lognormal: {median: 1ms, p99: 8ms}}, {lognormal: {median: 10ms, p99: 80ms}}]
    faults: [[], [], [{at: 0s, for: 3500ms, link: {from: clients, to: servers, both: false, replay: 60%, age: {exponential: 1s}}}]]
  parameters:
    flow:
      heartbeat: [500ms, 0s]
      fails: [5%, 40%]
      hangs: [1%, 8%]
      attempts: [2, 5]
      call_timeout: [1s, 1s, 5s]
      upgrade_at: [0s, 2s]
      history_max: [2000, 2000, 2000, 2000, 4, 12, 20]
      declined: [0%, 40%]
      undo_invalid: [false, true]
      cancels: [0%, 40%]
      notes: [0%, 50%]
      continues: [false, true]
      schedule_to_start: [0s, 0s, 500ms]
      schedule_to_close: [0s, 0s, 2s]
expect: pass
