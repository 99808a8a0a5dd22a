"""The program of `model: llm`: a stand-in for the APIs of OpenAI and Anthropic, which needs no model.

`server.py` serves the requests. Each API has a file that turns its request into a `Conversation`, and a `Reply` into
its response. `replies.py` decides what to answer. The package imports only the standard library.
"""
