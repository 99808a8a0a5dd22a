# yaml-language-server: $schema=../schema.json
# The links of one zone fail and recover repeatedly.
# Expected: pass.
version: 1
name: stack-zone-loss-flapping
about: The links of zone a flap for 8 s.
seed: 1
duration: 30s
settle: 19s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, patience: 8s, flow: {patience: 12s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  zones:
    members: {a: [n1, n4, n9, n15, n22], b: [n2, n5, n10, n12, n23, n28, n29], c: [n3, n6, n7, n8, n11, n13, n14, n16, n17, n18, n19, n20, n21, n24, n25, n26, n27]}
    links:
      - {zones: [a, b], latency: {lognormal: {median: 800us, p99: 4ms}}}
      - {zones: [a, c], latency: {lognormal: {median: 800us, p99: 4ms}}}
      - {zones: [b, c], latency: {lognormal: {median: 800us, p99: 4ms}}}
workload:
  - {clients: 2, rate: 1/s, keys: 4, mix: {submit: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {search: 1}, timeout: 3s}
  - {clients: 1, rate: 30/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - {clients: 1, rate: 12/m, keys: 4, mix: {train: 1}, timeout: 9s}
faults:
  - {at: 2s, for: 8s, partition: {isolate: "zone:a", flapping: 700ms}}
expect: pass
