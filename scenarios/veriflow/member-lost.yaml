# yaml-language-server: $schema=../schema.json
# A gang of two members needs 1 s. The machine of its second member dies for good after 0.2 s.
# Expected: pass. The first member saves nothing alone, and the job fails.
version: 3
name: veriflow-member-lost
about: A gang loses a member, and the job has no retries.
seed: 1
duration: 30s
settle: 27s
systems:
  cluster: {model: veriflow, nodes: 12, parameters: {types: [a100], patience: 25s, queues: [{name: research, nominal: 8}], retries: 0}}
network: {latency: 1ms}
workload:
  - timeout: 5s
    operations:
      - {at: 1s, client: tenant, submit: [train, research, 2, 4, a100, 1000, 0]}
      - {at: 9s, client: tenant, status: train}
faults:
  - {at: 1200ms, crash: {nodes: [n11, n12], restart: never}}
expect: pass
