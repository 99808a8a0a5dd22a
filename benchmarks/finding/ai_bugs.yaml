# Bugs of AI services. The keys are those of bugs.yaml, and `scenario` has further keys of the scenario.
# They need the faults of version 3. An entry without `bug` or `fix` has no known fixed version.

agent-no-key: &agent
  from: services/agent
  scenario: {duration: 12s, settle: 2s}
  bug: [systems.agent.parameters.environment.MISTAKE=no-key]
  sign: effects-once
agent-cut-stream: {<<: *agent, bug: [systems.agent.parameters.environment.MISTAKE=cut-stream], sign: .*a cut answer}
agent-eager-retries: {<<: *agent, bug: [systems.agent.parameters.environment.MISTAKE=eager-retries], sign: token-budget}
# The checkpointer has one connection, as with `from_conn_string`: langchain-ai/langgraph/pull/6107.
langgraph-6107: {<<: *agent, bug: [systems.agent.parameters.environment.MISTAKE=one-connection], sign: recovery}

# A stream that breaks raises an error of httpx, which is no APIError.
openai-3811-fastapi: &openai
  scenario: {duration: 6s, settle: 2s, accept_refusals: [subprocess.Popen]} # the old SDK runs `uname`
  systems:
    llm:
      model: program
      parameters: {main: "chat_stubs:fastapi", client: "on_openai:Client", environment: {API: "http://llm:8000/v1"}}
  workload: {clients: 2, rate: 3/s, timeout: 30s}
  bug: [systems.llm.parameters.environment.SDK=LIBRARIES/openai]
  sign: .*no APIError
openai-3811-wsgi:
  <<: *openai
  bug: [systems.llm.parameters.environment.SDK=LIBRARIES/openai, "systems.llm.parameters.main=chat_stubs:wsgi"]
  fix: ["systems.llm.parameters.main=chat_stubs:wsgi"]

# The proxy ends a stream that was cut with `finish_reason: stop`.
litellm-42085-fastapi: &litellm
  scenario: {duration: 6s, settle: 2s}
  systems:
    llm: {model: program, role: external, parameters: {main: "chat_stubs:fastapi"}}
    proxy: &proxy
      model: program
      parameters:
        command: python -m litellm.proxy.proxy_cli --config /app/litellm.yml --host 0.0.0.0 --port 4000
        environment:
          {PYTHONPATH: LIBRARIES/litellm, LITELLM_LOCAL_MODEL_COST_MAP: "True", LITELLM_MASTER_KEY: none, API: "http://proxy:4000/v1"}
        mounts: [LIBRARIES/litellm]
        ready: 4000
        client: on_openai:Client
  workload: {system: proxy, clients: 2, rate: 3/s, timeout: 30s}
  sign: .*a cut answer
litellm-42085-wsgi:
  <<: *litellm
  systems: {llm: {model: program, role: external, parameters: {main: "chat_stubs:wsgi"}}, proxy: *proxy}

# After a power cut, the index cannot be loaded.
chroma-4218: &chroma
  scenario: {duration: 6s, settle: 1s, recovery: {within: 10s}}
  systems:
    store:
      model: program
      role: store
      parameters:
        command: python -c "from chromadb.cli.cli import app; app()" run --host 0.0.0.0 --path /data/chroma
        environment: {PYTHONPATH: LIBRARIES/chroma, ANONYMIZED_TELEMETRY: "False"}
        mounts: [LIBRARIES/chroma]
        ready: 8000
        client: on_chroma:Client
  workload: {clients: 2, rate: 10/s}
  except: [disk]
  sign: recovery
# After one failed fsync, the database stays locked.
chroma-fsync: {<<: *chroma, except: [power-cut, full-disk]}
