# yaml-language-server: $schema=../schema.json
# Services are slow, so attempts overlap with their retries and compensations, and live on heartbeats. Each seed also
# restarts the store or the services often, delays one kind of sender, or deploys code that lacks its `patched` guard.
# Runs of such code stay stuck, so there is no settle phase.
# Expected: pass.
version: 1
name: agentflow-restart-swarm
about: Short runs with slow attempts and many quick restarts.
seed: 1
duration: 5s
settle: 0s
systems:
  flow:
    model: agentflow
    nodes: 7
    parameters: {slots: 4, late: 25%, late_by: 1500ms, silent: 10%, fails: 15%, initial: 20ms, cap: 200ms, decision_timeout: 300ms, poll_wait: 300ms, undo_invalid: true, declined: 40%, upgrade_at: 2s}
network:
  latency: {lognormal: {median: 2ms, p99: 20ms}}
workload:
  - {clients: 5, rate: 10/s, mix: {trip: 2, cancel-trip: 2, fan: 3, chain: 2, agent: 1, twice: 1}, timeout: 2s}
nemesis:
  every: {exponential: 500ms}
  for: 5ms..800ms
  kinds: {partition: 2, crash: 3, pause: 2, clock: 1, hold: 4}
  max_down: 7
  swarm: true
  stragglers: 50%
  aimed: 60%
  choose:
    faults:
      - [{every: 700ms, for: 1ms..100ms, crash: {nodes: "role:store"}}]
      - [{every: 400ms, for: 1ms..50ms, crash: {nodes: "role:service"}}, {at: 0s, link: {from: "role:worker", to: "role:service", both: false, replay: 80%, age: {exponential: 700ms}}}]
      - [{at: 0s, link: {from: "role:worker", to: "role:store", both: false, replay: 50%, age: {exponential: 500ms}}}]
      - [{every: 1s, for: 200ms..700ms, hold: {from: "role:worker", to: all}}]
      - [{every: 1s, for: 200ms..700ms, pause: {nodes: "role:store"}}]
  parameters:
    flow:
      heartbeat: [200ms, 400ms, 0s]
      start_to_close: [300ms, 1s]
      call_timeout: [200ms, 2s]
      attempts: [1, 3, 0]
      decisions: [1, 2]
      schedule_to_start: [0s, 150ms]
      schedule_to_close: [0s, 0s, 700ms]
      cancels: [0%, 50%]
      notes: [0%, 50%]
      continues: [false, true]
      careless: [false, false, true]
expect: pass
