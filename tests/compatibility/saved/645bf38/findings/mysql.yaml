# POST /orders is left half done if web crashes after `insert into orders` and before `insert into parcels`
# To keep this as a test, copy it into the folder of mysql.yaml.
version: 3
name: mysql-finding-1
seed: 1
duration: 612ms
systems:
  web:
    model: program
    parameters: {main: guarded_shop:web, environment: {STORE: mysql, MISTAKE: two-commits}, depends_on: [db]}
  db: {model: mysql, parameters: {sql: "create table orders (item text); create table parcels (item text);"}}
workload:
  - {system: web, requests: {file: shop.http, quiet: 2s, within: 1s, every: 500ms}}
faults:
  - id: kill-1-611000
    after: {request: "insert into orders", nth: 1, node: web/n1, to: db/n1, from: 500ms}
    for: 100ms
    crash: {nodes: web/n1, disk: keep}
