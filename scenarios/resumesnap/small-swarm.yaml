# yaml-language-server: $schema=../schema.json
# One worker serves all requests, so its breakers and budgets are used up quickly. Deadlines are short.
# Pauses and clock errors exceed the tolerance of the checks.
# Expected: pass.
version: 1
name: snap-small-swarm
about: Short runs with one worker and short deadlines.
seed: 1
duration: 30s
settle: 0s
systems:
  snap:
    model: resumesnap
    nodes: 10
    parameters: {deciders: 1, slots: 6, decision_timeout: 500ms, deadline: 2s, voice_deadline: 3s, charged_errors: 5%, slow_by: 3s, gap: 15%, order: 20%, grace: 100ms}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 5, rate: 8/s, timeout: 3s, until: 4s, mix: {submit: 4, voice: 3, double: 2, edit: 2, delete: 1}}
nemesis:
  every: {exponential: 1500ms}
  for: 5ms..1s
  kinds: {partition: 2, crash: 4, link: 3, hold: 3, pause: 2, clock: 3}
  max_down: 5
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    duration: [6s, 6s, 6s, 30s]
    settle: [26s]  # left out of the short runs, where it does not fit
    network.duplicate: [0%, 10%]
    workload.0.mix: [{submit: 4, voice: 3, double: 2, edit: 2, delete: 1}, {submit: 3, voice: 2, double: 1, edit: 4, delete: 3}, {submit: 3, voice: 2, reuse: 5}]
    faults:
      - []
      - [{every: 1s, for: 5ms..200ms, crash: {nodes: "role:gateway"}}]
      - [{every: 1s, for: 5ms..200ms, crash: {nodes: "role:gateway"}}, {at: 2s, for: 500ms..2s, pause: {nodes: "random:3"}}]
      - [{at: 0s, for: 4s, link: {from: clients, to: servers, both: false, replay: 60%, age: {exponential: 1s}}}]
  parameters:
    snap: {quota: [1000, 2], rollout_at: [0s, 2s], cold: [0s, 1s], errors: [4%, 4%, 60%], cut: [10%, 60%], throttled: [4%, 30%], slow: [5%, 40%]}
expect: pass
