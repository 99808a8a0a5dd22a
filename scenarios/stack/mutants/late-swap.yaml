# yaml-language-server: $schema=../../schema.json
# Messages from the workflow worker to the router take ten seconds, so a version swap times out before it takes effect.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-late-swap
about: Version swaps reach the router after they have timed out.
seed: 1
duration: 44s
settle: 28s
systems:
  stack: {model: stack, parameters: {size: small, service_state: veristore, rollouts: true, serving: {drain: 1s}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 2, rate: 48/m, keys: 4, mix: {ask: 1}, timeout: 6s}
  - operations:
      - {at: 500ms, client: c3, train: k0}
      - {at: 1s, client: c4, train: k1}
      - {at: 1500ms, client: c5, train: k2}
    timeout: 9s
faults:
  - {at: 1s, for: 13s, link: {from: "role:agentflow/worker", to: "role:serving/router", both: false, latency: 12s}}
expect: pass
