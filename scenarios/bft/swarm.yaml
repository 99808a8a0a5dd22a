# yaml-language-server: $schema=../schema.json
# The nemesis injects random faults. At most one of four parties is corrupt or down at a time.
# Expected: pass. Try other protocols with --set systems.abc.parameters.protocol=smvba.
# The other swarm files cover the remaining protocols, and adversaries that know the protocols.
version: 1
name: bft-swarm
about: Random Byzantine behaviours, schedules, partitions, losses, pauses and crashes.
seed: 1
duration: 6s
settle: 5s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: pmvba, instances: 4, reliable: true, durable: true, debug_events: true}}
network: {latency: {lognormal: {median: 8ms, p99: 80ms}}}
nemesis: {every: {exponential: 25ms}, for: 20ms..300ms, kinds: {byzantine: 4, schedule: 3, partition: 1, link: 2, pause: 1, crash: 1}, max_down: 1, swarm: true}
expect: pass
