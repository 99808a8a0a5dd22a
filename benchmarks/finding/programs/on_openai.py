"""Reads streams with OpenAI's SDK. The variable SDK may name a folder with another version of it."""

import os
import sys

sys.path[:0] = filter(None, [os.environ.get("SDK")])

import openai  # noqa: E402


class Client:
    def __init__(self):
        self._api = openai.OpenAI(base_url=os.environ["API"], api_key="none", timeout=5, max_retries=1)

    def ask(self):
        text, finish_reason, messages = "", None, [{"role": "user", "content": "count"}]
        try:
            for chunk in self._api.chat.completions.create(model="m", messages=messages, stream=True):
                for choice in chunk.choices:
                    text, finish_reason = text + (choice.delta.content or ""), choice.finish_reason or finish_reason
        except openai.APIError:
            raise
        except Exception as error:
            return f"other error: {type(error).__name__}"
        return f"{finish_reason}: {text}"

    def verify(self, history):
        answers = sorted({op.result for op in history.ok("ask")})
        cut = [answer for answer in answers if answer.startswith("stop") and "END" not in answer]
        assert not cut, "a cut answer ends with stop"
        foreign = [answer for answer in answers if answer.startswith("other")]
        assert not foreign, "an error is no APIError"
