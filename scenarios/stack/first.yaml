# yaml-language-server: $schema=../schema.json
# The scenario of the README: a crash, a partition, reordering, duplicates and a lying anchor.
# Expected: pass, whatever the seed.
name: stack-first
about: The whole stack stays linearizable and in agreement under five kinds of fault.
version: 3
duration: 12s                     # faults occur in this time
settle: auto                      # then all heal, and the run goes on for as long as the checks need
systems:
  stack: {model: stack, parameters: {organisations: true}}   # four organisations keep a ledger by Byzantine agreement
workload: {clients: 3, rate: 2/s}
faults:
  - {at: 6s, for: 1s, crash: {nodes: leader}}
  - {at: 8s, for: 2s, partition: {isolate: leader}}
  - {at: 2s, for: 9s, reorder: 30%}
  - {at: 2s, for: 9s, duplicate: 20%}
  - {at: 1s, for: 11s, byzantine: {nodes: role:org-1/anchor}}
checks: [linearizable, agreement]
