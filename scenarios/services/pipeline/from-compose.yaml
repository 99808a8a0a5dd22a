# yaml-language-server: $schema=../../schema.json
# The pipeline from its Compose file. It needs the images: run `docker compose build` in this folder.
version: 3
name: pipeline-compose
about: The real pipeline, from its Compose file and images.
duration: 6s
settle: 1s
compose: compose.yml
systems:
  api: {parameters: {client: "client:Client"}}
workload: {system: api, clients: 2, rate: 3/s, mix: {upload: 4, search: 1}, timeout: 7s}
faults:
  - {after: {output: embedding, node: worker/n1}, for: 500ms, crash: {nodes: db/n1}}
expect: pass
