# yaml-language-server: $schema=../../schema.json
# `low` reclaims its quota from research, `high` evicts `low` and borrows, and the next waiting research job evicts `high`.
version: 1
name: veriflow-mutant-eviction-relay
about: Equal jobs take turns in a cycle of evictions.
seed: 1
duration: 4s
settle: 0s
systems:
  cluster:
    model: veriflow
    nodes: 9
    parameters: {apis: 1, schedulers: 1, controllers: 1, elect: false, types: [a100], queues: [{name: research, nominal: 4, borrow: 3, lend: 1}, {name: batch, nominal: 2, borrow: 6, lend: 2, weight: 0}, {name: serving, nominal: 2, borrow: 1, lend: 2}]}
network: {latency: 1ms}
workload:
  - operations:
      - {at: 500ms, client: tenant, submit: [serve, serving, 1, 1, a100, 9000, 0]}
      - {at: 600ms, client: tenant, submit: [r1, research, 3, 1, a100, 9000, 0]}
      - {at: 700ms, client: tenant, submit: [r2, research, 3, 1, a100, 9000, 0]}
      - {at: 800ms, client: tenant, submit: [r3, research, 3, 1, a100, 9000, 0]}
      - {at: 900ms, client: tenant, submit: [r4, research, 3, 1, a100, 9000, 0]}
      - {at: 1000ms, client: tenant, submit: [r5, research, 3, 1, a100, 9000, 0]}
      - {at: 1100ms, client: tenant, submit: [r6, research, 3, 1, a100, 9000, 0]}
      - {at: 1200ms, client: tenant, submit: [r7, research, 3, 1, a100, 9000, 0]}
      - {at: 1500ms, client: tenant, submit: [low, batch, 2, 1, a100, 9000, 0]}
      - {at: 2s, client: tenant, submit: [high, batch, 3, 1, a100, 9000, 2]}
expect: pass
