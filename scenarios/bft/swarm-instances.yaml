# yaml-language-server: $schema=../schema.json
# Each instance gets its own random schedule, and a party's messages are delayed once it has decided. The Byzantine
# party proposes unjustified values.
# Expected: pass. Use `sim sweep` to try many seeds.
version: 1
name: bft-swarm-instances
about: Schedules that are drawn anew for every instance.
seed: 1
duration: 4s
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: smvba, instances: 24, debug_events: true}}
network: {latency: 1ms}
faults:
  - {at: 0s, byzantine: {nodes: random:1, own: {name: bft/unbound}}}
  - {at: 0s, schedule: {own: {name: bft/late-multicasts}}}
  - {at: 0s, schedule: {own: {name: bft/decided-isolating}}}
checks:
  - sometimes: second_view
expect: pass
