version: 3
name: journal
about: A service under random faults. Every answer must be explained by one order of all requests.
duration: 1s
settle: 400ms
systems:
  main: {model: program, nodes: 1, parameters: {main: "journal:main", client: "journal:Client"}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload: {clients: 3, rate: 20/s, keys: 2, mix: {get: 1, put: 1}}
faults: [{at: 400ms, for: 50ms, crash: {nodes: n1}}]
checks: [linearizable]
