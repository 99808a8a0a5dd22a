# POST /orders is left half done if web crashes after `insert into orders values (?)` and before `insert into parcels values (?)`
# To keep this as a test, copy it into the folder of postgres.yaml.
version: 3
name: postgres-finding-1
seed: 1
duration: 610209880ns
systems:
  web:
    model: program
    parameters: {main: guarded_shop:web, environment: {STORE: postgres, MISTAKE: two-commits}, depends_on: [db]}
  db: {model: postgres, parameters: {sql: "create table orders (item text); create table parcels (item text);"}}
workload:
  - {system: web, requests: {file: shop.http, quiet: 2s, within: 1s, every: 500ms}}
faults:
  - id: kill-1-609209
    after: {request: "insert into orders values (?)", nth: 1, node: web/n1, to: db/n1, from: 500ms}
    for: 100ms
    crash: {nodes: web/n1, disk: keep}
