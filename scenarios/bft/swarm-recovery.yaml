# yaml-language-server: $schema=../schema.json
# Each seed draws tiny or large buffers, a CPU cost, and one of: repeated power losses during writes, a lagging party,
# or a silent party that makes every honest message necessary.
# Expected: pass.
version: 1
name: bft-swarm-recovery
about: Journals and reliable links with slow disks, busy CPUs and full buffers.
seed: 1
duration: 3300ms
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: smvba, service: log, reliable: true, durable: true, debug_events: true}}
network: {latency: {lognormal: {median: 3ms, p99: 12ms}}}
workload:
  - {system: abc, clients: 3, rate: 40/s, keys: 1, mix: {get: 2, put: 2, cas: 1}, timeout: 1s, until: 150ms}
nemesis:
  every: {exponential: 150ms}
  for: 5ms..200ms
  kinds: {partition: 1, link: 2, pause: 1}
  swarm: true
  choose:
    systems.abc.parameters.protocol: [smvba, smvba, pmvba, vaba, ckps]
    systems.abc.parameters.buffer_quota: [1, 1, 3, 1024]
    systems.abc.parameters.verify: [0ms, 0ms, 300us]
    faults:
      - - {at: 0s, disk: {nodes: [n1, n2], slow: 10}}
        - {every: {exponential: 50ms}, for: 1ms..10ms, crash: {nodes: n1, disk: torn}}
        - {every: {exponential: 50ms}, for: 1ms..10ms, crash: {nodes: n2, disk: reordered}}
      - [{at: 0s, link: {from: [n1, n2, n3], to: n4, both: false, loss: 80%}}]
      - - {at: 0s, byzantine: {nodes: random:1, silent: {}}}
        - {at: 0s, link: {from: servers, to: servers, loss: 10%}}
expect: pass
