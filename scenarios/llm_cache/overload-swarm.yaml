# yaml-language-server: $schema=../schema.json
# Very short runs with full queues, little memory and short timeouts. Some seeds turn off the cache updates or the index log.
# Overloaded engines may fail requests, so there is no settle phase: this swarm tests safety only.
# Expected: pass.
version: 1
name: llm-overload-swarm
about: Very short runs of an overloaded deployment, with faults and limits drawn for every seed.
seed: 1
duration: 3s
settle: 0s
systems:
  llm:
    model: llm_cache
    nodes: 4
    parameters:
      block_tokens: 4
      queue_wait: 300ms
      retry_hint: 150ms
      dead_after: 250ms
      accept_within: 50ms
      resend: 50ms
      feed_ttl: 500ms
      traffic: {arrivals: closed, callers: 6, systems: 2, system: [8, 24], user: [4, 24], output: [10, 30], think: [500ms, 2s], turns: 2, invalid: 10%, mark: "|"}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {timeout: 20s, operations: [{at: 1s, rollout: v2}, {at: 1500ms, rollout: v3}]}
faults:
  - {at: 0s, link: {from: all, to: all, duplicate: 5%, replay: 3%, age: {exponential: 300ms}}}
nemesis:
  every: {exponential: 300ms}
  for: 5ms..800ms
  kinds: {partition: 2, crash: 5, pause: 1, link: 3, clock: 1, hold: 3}
  max_down: 4
  swarm: true
  stragglers: 50%
  wide: true
  aimed: 60%
  parameters:
    llm:
      routers: [1, 2]
      policy: [round_robin, least_loaded, session, prefix, prefix_load, threshold]
      index: [hash, radix]
      hash_bits: [4, 64]
      total: [14, 24, 48]
      chunk: [6, 512]
      running_max: [1, 3, 6]
      queue_max: [0, 2, 64]
      overtake_max: [0, 1]
      attempts_max: [1, 2, 3]
      stream_tokens: [2, 8]
      stall: [150ms, 1s]
      patience: [150ms, 500ms]
      drain: [20ms, 300ms]
      answers_kept: [100ms, 600s]
      feed: ["on", "on", "on", "off"]
      log: ["on", "on", "on", "off"]
      snapshot_every: [5, 5000]
      shared_salt: [false, true]
      traffic.tenants: [1, 2]
      traffic.adapters: [0, 1]
      traffic.models: [1, 1, 2]
      traffic.phrases: [0, 2]
      traffic.hot: [10%, 90%]
      traffic.cancel: [5%, 50%]
      traffic.repeat: [5%, 50%]
expect: pass
