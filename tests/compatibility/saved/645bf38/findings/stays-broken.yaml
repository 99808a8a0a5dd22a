# GET /orders gets status 500 although all systems are ready if the reply of bank to `POST /charges` is lost
# To keep this as a test, copy it into the folder of stays-broken.yaml.
version: 3
name: stays-broken-finding-1
seed: 1
duration: 508ms
systems:
  web:
    model: program
    parameters:
      main: guarded_shop:web
      environment: {STORE: sqlite, MISTAKE: stays-broken, BANK: http://bank:8000/charges}
  bank: {model: program, role: external, parameters: {main: guarded_shop:bank}}
workload:
  - {system: web, requests: {file: shop.http, quiet: 2s, within: 1s, every: 500ms}}
faults:
  - id: lost-reply-1-507000
    after: {reply: "POST /charges", nth: 1, node: bank/n1, to: web/n1, from: 500ms}
    for: 1ms
    connection: {nodes: web/n1}
