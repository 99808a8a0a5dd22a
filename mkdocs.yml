# `make docs` builds the site. Paths are relative to the repository: see docs/hooks.py.
site_name: Seedstorm
use_directory_urls: false
hooks: [docs/hooks.py]
extra_css: [docs/site.css]
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.expand, navigation.footer, content.code.copy]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: blue grey}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: blue grey}
markdown_extensions:
  - toc: {permalink: true, slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}}
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences: [{name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}]
validation:
  absolute_links: warn
  anchors: warn
  omitted_files: warn
  unrecognized_links: warn
not_in_nav: |
  /models/
  /sim/
  /reports/
  /scenarios/
  /benchmarks/results/
nav:
  - Start:
      - Seedstorm: README.md
      - docs/install.md
      - docs/concepts.md
      - Your first bug:
          - A protocol: docs/tutorial.md
          - A Compose project: docs/containers.md
          - A storage engine: docs/crash-testing.md
          - A history: docs/histories.md
      - docs/troubleshooting.md
      - Changelog: CHANGELOG.md
  - Guides:
      - Protocols:
          - docs/protocols.md
          - docs/extending.md
          - docs/consensus-checks.md
      - Real software:
          - docs/services.md
          - docs/agents.md
          - docs/programs.md
          - docs/maelstrom.md
          - docs/pipeline.md
      - Finding failures:
          - docs/scenarios.md
          - docs/checks.md
          - docs/exploring.md
          - docs/mutation.md
          - docs/passing.md
          - docs/pytest.md
          - docs/hypothesis.md
      - Understanding failures:
          - docs/debugging.md
          - docs/pages.md
          - Jupyter: docs/notebooks.md
  - Servers:
      - docs/servers.md
      - docs/servers/etcd.md
      - docs/servers/kafka.md
      - docs/servers/mongodb.md
      - docs/servers/mysql.md
      - docs/servers/nats.md
      - docs/servers/postgres.md
      - docs/servers/rabbitmq.md
      - docs/servers/redis.md
  - Reference:
      - docs/commands.md
      - docs/reference/scenario.md
      - docs/reference/faults.md
      - docs/reference/checks.md
      - docs/reference/parameters.md
      - docs/reference/histories.md
      - docs/reference/pages.md
      - docs/reference/search.md
      - docs/reference/python.md
      - Real programs:
          - docs/reference/services.md
          - docs/reference/programs.md
          - docs/reference/servers.md
          - docs/reference/races.md
          - docs/reference/containers.md
          - docs/reference/ai.md
          - docs/reference/steps.md
          - docs/reference/verdicts.md
          - docs/reference/stores.md
          - docs/reference/crashes.md
          - docs/reference/maelstrom.md
          - docs/reference/explaining.md
          - docs/reference/linux.md
  - Models:
      - Overview: docs/models.md
      - Raft: docs/models/raft.md
      - Byzantine agreement: docs/models/agreement.md
      - VeriStore: docs/models/veristore.md
      - Shards: docs/models/shards.md
      - SmartSearch: docs/models/smartsearch.md
      - Streams: docs/models/streams.md
      - AgentFlow: docs/models/agentflow.md
      - Agents: docs/models/agents.md
      - Veriflow: docs/models/veriflow.md
      - LLM serving: docs/models/llm_cache.md
      - Tyche: docs/models/tyche.md
      - RFID-MoE: docs/models/rfid_moe.md
      - Gandom Bakery: docs/models/gandom.md
      - The stack: docs/models/stack.md
      - Four failures: docs/failures.md
      - Published figures: docs/published.md
  - Findings:
      - Overview: docs/findings.md
      - Raft libraries: docs/findings/raft.md
      - Job queues: docs/findings/queues.md
      - Servers: docs/findings/servers.md
  - Project:
      - docs/comparison.md
      - Measurements: benchmarks/README.md
      - DESIGN.md
      - CONTRIBUTING.md
      - SECURITY.md
