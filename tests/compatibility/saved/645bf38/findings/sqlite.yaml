# POST /orders is left half done if web crashes after `unlink shop.db-journal` and before `create shop.db-journal`
# To keep this as a test, copy it into the folder of sqlite.yaml.
version: 3
name: sqlite-finding-1
seed: 1
duration: 605089338ns
systems:
  web:
    model: program
    parameters: {main: guarded_shop:web, environment: {STORE: sqlite, MISTAKE: two-commits}}
workload:
  - {system: web, requests: {file: shop.http, quiet: 2s, within: 1s, every: 500ms}}
faults:
  - id: kill-1-604089
    after: {call: unlink, file: shop.db-journal, nth: 1, node: n1, from: 500ms}
    for: 100ms
    crash: {nodes: n1, disk: keep}
