"""A support agent that refunds orders. The variable MISTAKE switches one of its mistakes on."""

import os

MISTAKE = os.environ.get("MISTAKE", "")
assert MISTAKE in ("", "no-key", "cut-stream", "eager-retries", "one-connection"), f"no mistake named {MISTAKE!r}"
