# yaml-language-server: $schema=../schema.json
# Each seed draws a different mixture of faults. One function is called all the time, and old messages come back late.
# Expected: pass.
version: 1
name: tyche-swarm
about: A mixture of faults drawn anew for every seed.
seed: 1
duration: 200s
settle: 0s
systems:
  serverless:
    model: tyche
    nodes: 4
    parameters:
      functions:
        - {name: asr, user: u1, model: bert, execution: 300ms, arrivals: {gap: 6s, process: h2, cov: 3000}}
        - {name: ocr, user: u1, model: resnet50, execution: 300ms, arrivals: {gap: 7s}}
        - {name: faces, user: u2, model: inception, execution: 300ms, arrivals: {gap: 5s, burst_every: 25s, burst_count: 6}}
        - {name: tags, user: u2, model: resnet18, execution: 300ms, arrivals: {gap: 6s, process: erlang, lull_at: 60s, lull_for: 50s}}
        - {name: chat, user: u3, load: 900ms, mb: 9000, execution: 200ms, transfer: 600ms, gpu: true, arrivals: {gap: 8s}}
        - {name: ping, user: u3, load: 200ms, mb: 200, execution: 50ms, arrivals: {gap: 500ms}}
      debug_events: true
      gpus: 1
      ram_mb: 6144
      serve_within: 60s
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
  loss: 0.5%
machines: {clock: {offset: 500ms, drift: 200ppm}}
faults:
  - {every: {exponential: 9s}, call: models.tyche.faults:crash_container}
  - {every: {exponential: 20s}, for: 8s, call: models.tyche.faults:slow_disk}
  - {every: {exponential: 15s}, for: 5s, call: models.tyche.faults:claim_memory}
  - {every: {exponential: 15s}, for: 5s, call: models.tyche.faults:claim_gpu}
  - {every: {exponential: 30s}, for: 20s, link: {from: servers, to: servers, replay: 20%, age: {uniform: [500ms, 8s]}}}
nemesis:
  every: {exponential: 3s}
  for: 5ms..8s
  kinds: {partition: 3, crash: 2, pause: 1, clock: 2, link: 2, hold: 3}
  max_down: 2
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  choose:
    duration: [25s, 50s, 200s]
    settle: [0s, 65s]
expect: pass
