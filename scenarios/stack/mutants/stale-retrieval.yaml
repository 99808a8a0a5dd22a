# yaml-language-server: $schema=../../schema.json
# A question is asked before any document exists, and again long after one has become READY.
# Expected: pass; a mutant is planted by the test.
version: 1
name: stack-stale-retrieval
about: A question is asked again after a document has arrived.
seed: 1
duration: 10s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in, questions: 1}}
network:
  latency: 500us
workload:
  - timeout: 3s
    operations:
      - {at: 1s, client: c1, ask: k0}
      - {at: 2s, client: c2, submit: k0}
      - {at: 9s, client: c1, ask: k0}
expect: pass
