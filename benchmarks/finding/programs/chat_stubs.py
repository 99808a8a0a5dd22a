"""A chat API that streams seven words. `fastapi` frames them in chunks; `wsgi` ends the body with its connection."""

import asyncio
import json
import time

from fastapi import FastAPI
from fastapi.responses import StreamingResponse

WORDS = ("one", "two", "three", "four", "five", "six", "END")
fastapi = FastAPI()


def event(delta, finish_reason=None):
    choice = {"index": 0, "delta": delta, "finish_reason": finish_reason}
    chunk = {"id": "c", "object": "chat.completion.chunk", "created": 0, "model": "m", "choices": [choice]}
    return f"data: {json.dumps(chunk)}\n\n".encode()


EVENTS = [*(event({"content": f"{word} "}) for word in WORDS), event({}, "stop") + b"data: [DONE]\n\n"]


@fastapi.post("/v1/chat/completions")
async def complete():
    async def stream():
        for body in EVENTS:
            yield body
            await asyncio.sleep(0.05)

    return StreamingResponse(stream(), media_type="text/event-stream")


def wsgi(environ, start_response):
    environ["wsgi.input"].read(int(environ["CONTENT_LENGTH"]))
    start_response("200 OK", [("content-type", "text/event-stream")])
    for body in EVENTS:
        yield body
        time.sleep(0.05)
