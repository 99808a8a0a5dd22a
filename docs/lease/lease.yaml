version: 3
name: lease
duration: 2s
systems:
  main: {model: "lease:MODEL", nodes: 2}
network:
  latency: {lognormal: {median: 2ms, p99: 10ms}}
workload: {clients: 3, rate: 30/s, keys: 1, mix: {get: 4, put: 1}}
faults:
  - {every: {exponential: 700ms}, for: 200ms..400ms, pause: {nodes: n2}}
checks: [linearizable]
