# yaml-language-server: $schema=../schema.json
# A party with a slow disk is killed again and again, which leaves unsynced records in the page cache. Power losses
# fall between the kills, often before the restarted party has synced anything.
# Expected: pass.
version: 1
name: bft-swarm-restarts
about: Kills and power losses in quick succession.
seed: 1
duration: 3300ms
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: pmvba, instances: 3, reliable: true, durable: true, debug_events: true}}
network: {latency: {lognormal: {median: 3ms, p99: 12ms}}}
faults:
  - {at: 0s, disk: {nodes: n2, slow: 10}}
  - {every: {exponential: 15ms}, for: 1ms, crash: {nodes: n2, disk: keep}}
  - {every: {exponential: 25ms}, for: 1ms, crash: {nodes: n2, disk: lose-unsynced}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters.protocol: [smvba, pmvba, vaba, ckps]
    systems.abc.parameters.spread: [0ms, 100ms]
    faults.2.crash.disk: [lose-unsynced, lose-unsynced, torn]
expect: pass
