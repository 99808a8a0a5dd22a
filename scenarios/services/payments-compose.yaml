# yaml-language-server: $schema=../schema.json
# The service of payments.yaml, from its Compose file, with the same mistakes. It needs the images:
#   docker compose --file scenarios/services/payments/compose.yml build
# or, in a checkout without Docker, `make images` and SEEDSTORM_IMAGES=.images
version: 3
name: payments-compose
about: The payments service, from its Compose file and images.
duration: 20s
settle: 5s
compose: payments/compose.yml
systems:
  api: {parameters: {client: "payments.client:Client"}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
machines: {disk: gp3}
workload: {system: api, clients: 3, rate: 8/s, mix: {deposit: 2, transfer: 4, payout: 2}, timeout: 6s}
nemesis: auto
expect: pass
