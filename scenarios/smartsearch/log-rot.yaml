# yaml-language-server: $schema=../schema.json
# One bit flips in the log of one of three brokers, which sync every append. That broker restarts.
# Expected: pass. It reports lost records, leaves the in-sync set and copies the log again.
version: 3
name: smartsearch-log-rot
about: One bit flips in the log of the leading broker.
seed: 1
duration: 24s
settle: 20s
systems:
  search: {model: smartsearch, nodes: 6, parameters: {only_log: true, flush: each, partitions: 1}}
network: {latency: 1ms}
workload: {clients: 2, rate: 20/s, mix: {append: 1}, until: 3s}
faults:
  - {at: 2s, disk: {nodes: n1, files: "p0.*", bit-rot: 1, where: head}}
  - {at: 2100ms, for: 50ms, crash: {nodes: n1}}
expect: pass
