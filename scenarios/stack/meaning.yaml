# yaml-language-server: $schema=../schema.json
# One client submits 50 English passages. Others search for paraphrases that share no word with them, and ask them as
# questions.
# Expected: pass. Most paraphrases find their passage; with `embedding: hashed`, few do.
version: 1
name: stack-meaning
about: Search and questions by meaning, with word vectors from all-MiniLM-L6-v2.
seed: 1
duration: 16s
settle: 0s
systems:
  stack: {model: stack, parameters: {size: small, search: {embedding: minilm}}}
network:
  latency: {lognormal: {median: 500us, p99: 3ms}}
workload:
  - {clients: 1, rate: 20/s, keys: 1, mix: {passage: 1}, timeout: 3s, until: 6s}
  - {clients: 1, rate: 30/s, keys: 1, mix: {paraphrase: 1}, timeout: 3s}
  - {clients: 1, rate: 1/s, keys: 1, mix: {ask_paraphrase: 1}, timeout: 6s}
expect: pass
