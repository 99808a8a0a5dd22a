version: 3
name: twophase
duration: 10s
systems: {db: {model: "twophase:MODEL", nodes: 3}}
network: {latency: 1ms..5ms, loss: 1%}
workload: {clients: 2, rate: 40/s}
faults:
  - {every: 500ms, for: 300ms, if_none: wait, crash-in-doubt: {}}
  - {every: 700ms, for: 50ms, crash: {nodes: n1, disk: lose-unsynced}}
checks: ["twophase:Atomic"]
