# yaml-language-server: $schema=../schema.json
# A zone is cut off with one replica of everything, a broker and a relay among them, and comes back.
# Expected: pass.
version: 1
name: stack-zone-loss
about: Zone a, then zone b, is cut off for 5 s.
seed: 1
duration: 38s
settle: 23s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  zones:
    members: {a: [n1, n4, n9, n15], b: [n2, n5, n10, n12], c: [n3, n6, n7, n8, n11, n13, n14, n16, n17, n18, n19, n20, n21, n22, n23, n24, n25, n26, n27, n28, n29]}
    links:
      - {zones: [a, b], latency: {lognormal: {median: 800us, p99: 4ms}}}
      - {zones: [a, c], latency: {lognormal: {median: 800us, p99: 4ms}}}
      - {zones: [b, c], latency: {lognormal: {median: 800us, p99: 4ms}}}
workload:
  - {clients: 2, rate: 2/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 5s, partition: {isolate: "zone:a"}}
  - {at: 9s, for: 5s, crash: {nodes: "zone:b"}}
checks:
  - sometimes: veristore/leader_changed
expect: pass
