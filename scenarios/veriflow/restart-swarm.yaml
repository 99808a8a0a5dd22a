# yaml-language-server: $schema=../schema.json
# Agents restart often while jobs run. Some messages are lost, so an agent's first replies arrive in any order.
# There is no other fault, because one that cost the agent its lease would excuse a stopped process. Only the safety checks judge.
# Expected: pass.
version: 1
name: veriflow-restart-swarm
about: Agents restart often, and no running process may be stopped for it.
seed: 1
duration: 5s
settle: 0s
systems:
  cluster:
    model: veriflow
    nodes: 10
    parameters: {collectives: true, schedulers: 1, controllers: 1, types: [a100], elect: false, members: 2, gpus: 2, work: 500ms..3s, call_timeout: 200ms, queues: [{name: research, nominal: 16}]}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
  loss: 5%
workload:
  - {clients: 3, rate: 4/s, timeout: 1s, mix: {submit: 5, cancel: 1}}
faults:
  - {every: {exponential: 400ms}, for: 30ms..100ms, crash: {nodes: n7}}
  - {every: {exponential: 400ms}, for: 30ms..100ms, crash: {nodes: n9}}
expect: pass
