# yaml-language-server: $schema=../../schema.json
# The agents of two nodes crash, and before these are lost an admin drains them.
# Expected: pass.
version: 1
name: veriflow-drained-on-dead-agent
about: A node with a dead agent is drained.
seed: 1
duration: 58s
settle: 43s
systems:
  cluster: {model: veriflow, nodes: 16, parameters: {collectives: true, until: 14s, patience: 38s}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 4, rate: 3/s, timeout: 5s, mix: {submit: 8, twice: 1, again: 1, other: 1, cancel: 1, status: 3, jobs: 1}}
  - timeout: 20s
    operations:
      - {at: 4s, client: admin, drain: n9}
      - {at: 4500ms, client: admin, drain: n11}
      - {at: 10s, client: admin, uncordon: n9}
      - {at: 10500ms, client: admin, uncordon: n11}
faults:
  - {at: 3800ms, for: 4s, crash: {nodes: [n9, n11]}}
expect: pass
