# yaml-language-server: $schema=../schema.json
# The services fail or hang for some seconds, and the cache rarely helps. The breakers of the single worker open, probe
# and close again. The load is light, so that a run can outlast several open periods.
# Expected: pass.
version: 1
name: snap-breaker-swarm
about: Failing services, and circuit breakers that open and close.
seed: 1
duration: 20s
settle: 0s
systems:
  snap:
    model: resumesnap
    nodes: 10
    parameters: {deciders: 1, slots: 8, decision_timeout: 500ms, deadline: 4s, voice_deadline: 6s, quota: 1000, forgets: 90%, slow_by: 5s, grace: 100ms}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 6, rate: 4/s, timeout: 400ms, mix: {submit: 5, voice: 1}}
nemesis:
  every: {exponential: 6s}
  for: 5ms..3s
  kinds: {partition: 2, link: 2, hold: 2, pause: 2, clock: 1}
  swarm: true
  aimed: 60%
  parameters:
    snap: {errors: [0%, 55%, 90%], slow: [5%, 60%, 90%], throttled: [0%, 30%], cold: [0s, 0s, 4s], trouble_until: [5s, 11s, 20s]}
expect: pass
