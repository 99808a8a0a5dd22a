# yaml-language-server: $schema=../../schema.json
# RabbitMQ 4.2.5 is killed in its first start, while it rewrites its file of feature flags in place. It finds the file
# empty, and never starts again.
# Passes with: --set 'faults=[{at: 2s, for: 100ms, crash: {nodes: n1, disk: keep}}]' --set expect=pass
version: 2
name: rabbitmq-feature-flags
count_from: boot
duration: 3s
settle: 500ms
systems:
  mq: {model: rabbitmq}
workload: {clients: 1, rate: 5/s, keys: 1, timeout: 500ms}
faults:
  - {after: {call: truncate, file: "*feature_flags"}, for: 100ms, crash: {disk: keep}}
recovery: {within: 2s}
checks:
  - never-prints: try_to_read_enabled_feature_flags_list
expect: {violates: never-prints}
