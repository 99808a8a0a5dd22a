# yaml-language-server: $schema=../../schema.json
# Staff count one item, while an order holds one and the storefront has rights to more.
# Expected: pass. The office deducts the storefront's rights, and the order stays.
version: 1
name: gandom-shelf-empty
about: A count finds only the item that an order holds.
seed: 1
duration: 32s
settle: 25s
systems:
  bakery: {model: gandom, nodes: 3, parameters: {admins: 0, scanners: 0, low: 4}}
network:
  latency: 5ms
workload:
  - {timeout: 5s, operations: [{at: 3s, client: c1, order: [k0, 1, none]}, {at: 5s, client: c2, count: [k0, 1]}]}
expect: pass
