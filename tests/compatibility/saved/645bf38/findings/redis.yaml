# POST /orders is left half done if web crashes after `LPUSH orders` and before `HSET parcels`
# To keep this as a test, copy it into the folder of redis.yaml.
version: 3
name: redis-finding-1
seed: 1
duration: 608ms
systems:
  web:
    model: program
    parameters: {main: guarded_shop:web, environment: {STORE: redis, MISTAKE: two-commits}, depends_on: [db]}
  db: {model: redis}
workload:
  - {system: web, requests: {file: shop.http, quiet: 2s, within: 1s, every: 500ms}}
faults:
  - id: kill-1-607000
    after: {request: "LPUSH orders", nth: 1, node: web/n1, to: db/n1, from: 500ms}
    for: 100ms
    crash: {nodes: web/n1, disk: keep}
