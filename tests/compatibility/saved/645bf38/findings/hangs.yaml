# POST /orders gets neither an answer nor an error if the request `POST /charges` of web is lost
# To keep this as a test, copy it into the folder of hangs.yaml.
version: 3
name: hangs-finding-1
seed: 1
duration: 507ms
systems:
  web:
    model: program
    parameters:
      main: guarded_shop:web
      environment: {STORE: sqlite, MISTAKE: hangs, BANK: http://bank:8000/charges}
  bank: {model: program, role: external, parameters: {main: guarded_shop:bank}}
workload:
  - {system: web, requests: {file: shop.http, quiet: 2s, within: 1s, every: 500ms}}
faults:
  - id: lost-request-1-506000
    after: {request: "POST /charges", nth: 1, node: web/n1, to: bank/n1, from: 500ms}
    for: 1ms
    connection: {nodes: bank/n1}
