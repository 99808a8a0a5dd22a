# yaml-language-server: $schema=../../schema.json
# A few seconds of the faults that expose the bugs of single layers.
# Expected: pass; a mutant of a layer is planted by the test.
version: 1
name: stack-layers
about: Mixed faults that expose the bugs of single layers.
seed: 1
duration: 9s
settle: 1s
systems:
  stack:
    model: stack
    parameters: {size: small, inference: stand_in, gpus: stand_in, gather: 0s, search: {relay_poll: 50ms, fetch_wait: 100ms, lease: 600ms, sweep: 200ms, stuck: 1500ms, retry_first: 200ms, group_session: 900ms}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
  duplicate: 2%
  reorder: 5%
workload:
  - {clients: 2, rate: 6/s, keys: 4, mix: {submit: 4, search: 2, status: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 4, mix: {ask: 1}, timeout: 4s}
faults:
  - {at: 1s, for: 800ms, crash: {nodes: "role:metadata/leader", disk: lose-unsynced}}
  - {at: 2500ms, for: 1200ms, partition: {isolate: "role:metadata/leader"}}
  - {at: 3s, for: 1s, pause: {nodes: "role:agentflow/worker"}}
  - {at: 4500ms, for: 500ms, crash: {nodes: "role:smartsearch/database"}}
  - {at: 5s, for: 900ms, crash: {nodes: "role:agentflow/worker"}}
  - {at: 6s, for: 700ms, crash: {nodes: "role:smartsearch/leader"}}
  - {at: 6500ms, for: 700ms, pause: {nodes: "role:agentflow/decider"}}
expect: pass
