# yaml-language-server: $schema=../schema.json
# The agent in agent/. Each mistake makes it fail:
#   --set systems.agent.parameters.environment.MISTAKE=no-key          a payment without an idempotency key
#   --set systems.agent.parameters.environment.MISTAKE=cut-stream      a cut stream that is stored as a complete answer
#   --set systems.agent.parameters.environment.MISTAKE=eager-retries   retries that ignore Retry-After
#   --set systems.agent.parameters.environment.MISTAKE=one-connection  a connection that is never reopened
version: 3
name: agent
about: A LangGraph agent pays each refund once, gives whole answers, and stays within its token budget.
duration: 12s
settle: 2s
systems:
  db: # these two options save most system calls of a restart
    {model: postgres, parameters: {options: {recovery_init_sync_method: syncfs, max_files_per_process: 64}}}
  llm:
    model: llm
    https: api.openai.com
    parameters:
      first_token: 50ms
      rules:
        - {when: 'refund (\S+)', call: refund, arguments: {order: $1}}
        - {when: 'refund (\S+)', after: refund, say: Your money for $1 is on its way. Goodbye.}
  bank: {model: program, https: api.bank.test, parameters: {main: "agent.bank:app"}}
  agent:
    model: program
    parameters:
      command: gunicorn --bind 0.0.0.0:8000 --threads 8 --preload agent.app:app
      environment: {PYTHONPATH: /app, DATABASE_URL: "postgresql://postgres@db/postgres", OPENAI_API_KEY: none}
      depends_on: [db]
      ready: 8000
      client: agent.client:Client
workload: {system: agent, clients: 4, rate: 6/s, timeout: 25s}
faults:
  - {after: {request: POST /refunds}, for: 1s, http: {nodes: bank/n1, status: 502, handled: true, count: 1}}
  - {at: 2s, for: 1s, http: {nodes: llm/n1, path: /v1/chat/*, status: 429, retry_after: 1s}}
  - {at: 4s, for: 1s, http: {nodes: llm/n1, cut: clean}}
  - {at: 6s, for: 500ms, crash: {nodes: db/n1, disk: keep}}
nemesis: auto
checks:
  - effects-once
  - token-budget: {tokens: 2500, per: prompt}
expect: pass
