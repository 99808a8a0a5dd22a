# yaml-language-server: $schema=../schema.json
# Links lose and repeat the commands of clients and their replies. One party forges commands or replies, or stays silent.
# Expected: pass.
version: 1
name: bft-swarm-clients
about: The clients of the replicated log against lossy links and a lying party.
seed: 1
duration: 3500ms
settle: 3s
systems:
  abc: {model: bft, nodes: 4, parameters: {protocol: smvba, service: log, reliable: true, debug_events: true}}
network: {latency: {lognormal: {median: 1ms, p99: 4ms}}}
workload:
  - {system: abc, clients: 4, rate: 60/s, keys: 1, mix: {get: 2, put: 2, cas: 1}, timeout: 1s, until: 120ms}
faults:
  - {at: 0s, byzantine: {nodes: random:1, silent: {}}}
  - {at: 0s, link: {from: clients, to: servers, loss: 40%, duplicate: 50%, window: 100ms}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..50ms
  kinds: {pause: 1}
  choose:
    systems.abc.parameters.protocol: [smvba, smvba, pmvba, vaba, ckps]
    faults.0.byzantine:
      - {nodes: random:1, silent: {}}
      - {nodes: random:1, own: {name: bft/forges-commands}}
      - {nodes: random:1, own: {name: bft/forges-commands}}
      - {nodes: random:1, mutate: {types: [Reply], chance: 100%}}
checks:
  - linearizable
expect: pass
