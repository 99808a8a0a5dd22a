# yaml-language-server: $schema=../schema.json
# Two users give the agent one or two tasks each. Saving often goes wrong, and the budgets of a task are drawn too.
# Expected: pass.
version: 1
name: ui-small-swarm
about: Short runs with few tasks and an unreliable web server.
seed: 1
duration: 12s
settle: 0s
systems:
  agent:
    model: ui_navigator
    nodes: 6
    parameters: {deciders: 1, decision_timeout: 500ms, act_within: 2s, visible_within: 1s, time_max: 12s, patience: 38s, errs: 20%, lies: 25%, slow: 30%, slow_by: 1500ms, lags: 50%, recoveries_max: 1}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 2, rate: 8/s, timeout: 2s, until: 3s, mix: {project: 4, impossible: 1, twice: 2}}
nemesis:
  every: {exponential: 3s}
  for: 5ms..1s
  kinds: {partition: 2, crash: 3, pause: 1, link: 3, hold: 3}
  max_down: 4
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    network.duplicate: [0%, 60%]
    network.latency: [{lognormal: {median: 1ms, p99: 8ms}}, {lognormal: {median: 4ms, p99: 60ms}}]
    faults:
      - []
      - []
      - [{after: Submitted, times: 3, for: 5ms..200ms, crash: {nodes: "random:2"}}]
      - [{after: Created, times: 1, for: 5ms..200ms, crash: {nodes: "random:2"}}]
  parameters:
    agent: {error_rate: [0%, 20%], flakiness: [0%, 15%], hostile: [false, false, true], contract: [true, true, false], acts_max: [30, 30, 7, 6], rerender: [0%, 40%], plans_max: [24, 24, 8], time_max: [12s, 12s, 3s], modal: [0%, 0%, 0%, 70%]}
expect: pass
