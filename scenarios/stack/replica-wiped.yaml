# yaml-language-server: $schema=../schema.json
# One of three storage replicas loses its disk, and the operator adds it again. Later another one stops for good.
# Expected: pass. The group still has a majority.
version: 3
name: stack-replica-wiped
about: A storage replica loses its disk, and later another one stops for good.
seed: 1
duration: 26s
settle: 21s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, patience: 8s, flow: {patience: 12s}}}
network: {latency: 1ms}
workload: {clients: 1, rate: 1/s, keys: 2, mix: {submit: 1}, timeout: 3s}
faults:
  - {at: 1s, for: 100ms, crash: {nodes: n1, disk: wipe}}
  - {at: 4s, crash: {nodes: n2, restart: never}}
checks: [linearizable]
expect: pass
