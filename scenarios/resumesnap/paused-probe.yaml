# yaml-language-server: $schema=../schema.json
# The analyzer fails until its breaker opens. The worker is paused during a probe for longer than a step may take, so
# the step is cancelled just after the probe's reply has arrived.
# Expected: pass. The breaker opens again, and closes later.
version: 1
name: snap-paused-probe
about: A probe is cancelled while its reply is being cached.
seed: 1
duration: 38s
settle: 0s
systems:
  snap:
    model: resumesnap
    nodes: 10  # n3 is the worker
    parameters: {deciders: 1, deadline: 4s, quota: 1000, forgets: 100%, cold: 4s}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 3, rate: 6/s, timeout: 300ms, until: 2s, mix: {submit: 1}}
  - {clients: 1, rate: 1/s, timeout: 300ms, mix: {submit: 1}}
faults:
  - {after: BreakerMoved, times: 2, for: 13s, pause: {nodes: n3}}
expect: pass
