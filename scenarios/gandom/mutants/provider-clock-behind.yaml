# yaml-language-server: $schema=../../schema.json
# The provider signs a webhook while its clock is an hour behind the shop's. The shop refuses it, and takes a retry.
# Expected: pass.
version: 1
name: gandom-provider-clock-behind
about: The shop's clock is an hour ahead of the provider's.
seed: 1
duration: 12s
settle: 4s
systems:
  bakery: {model: gandom, nodes: 3, parameters: {admins: 0, scanners: 0, webhook_cap: 1s}}
network:
  latency: 5ms
workload:
  - {timeout: 5s, operations: [{at: 3s, client: c1, order: [k0, 1, good]}]}
faults:
  - {at: 1s, for: 6s, clock: {nodes: [n2], jump: 1h}}
expect: pass
