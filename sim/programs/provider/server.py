"""Serves the provider's APIs on port 8000, and as a stub also with TLS on port 443. Its argument is its settings."""

import base64
import hashlib
import json
import os
import socket
import ssl
import struct
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Protocol

from sim.programs.provider import anthropic_messages, openai_chat, openai_responses
from sim.programs.provider.conversation import Answer, BadRequest, Conversation, Event, Json, Reply, Turn
from sim.programs.provider.errors import Api, error_response, estimated_tokens, reason_of
from sim.programs.provider.limits import RateLimits
from sim.programs.provider.replies import Replies, embedding

_PORT, _TLS_PORT = 8000, 443
_DIMENSIONS, _LARGE_DIMENSIONS = 1536, 3072
_MODEL_NAME = "stand-in"


class _Dialect(Protocol):
    CALL_PREFIX: str

    def read_request(self, body: Json) -> Conversation: ...
    def response(self, answer: Answer) -> Json: ...
    def events(self, answer: Answer) -> Iterator[Event]: ...


_DIALECTS: dict[str, _Dialect] = {
    "/chat/completions": openai_chat,
    "/responses": openai_responses,
    "/messages": anthropic_messages,
}
"""By the end of the path, so that any base URL will do."""


class _Provider:
    """The state of one server."""

    def __init__(self, settings: Json) -> None:
        self.replies = Replies(settings["rules"], settings["recorded"], settings["words"])
        self.limits = RateLimits(settings["requests_per_minute"], settings["tokens_per_minute"])
        self.first_token_s, self.token_s = settings["first_token"] / 1e9, settings["between_tokens"] / 1e9
        self.stored: dict[str, list[Turn]] = {}  # the conversations of `previous_response_id`
        self.lock = threading.Lock()
        self._count = 0

    def next_serial(self) -> str:
        with self.lock:
            self._count += 1
            return hashlib.sha256(f"{socket.gethostname()} {os.getpid()} {self._count}".encode()).hexdigest()[:24]


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1  # a head and its body are one write
    provider: _Provider

    def handle(self) -> None:
        with suppress(OSError):  # the caller has left
            super().handle()

    def finish(self) -> None:
        with suppress(OSError):
            super().finish()

    def version_string(self) -> str:
        """The default has Python's version, which must not change a run."""
        return "seedstorm-provider-standin"

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:  # noqa: ARG002
        print(self.command, self.path, code, flush=True)

    def do_POST(self) -> None:
        self._serial, self._data = self.provider.next_serial(), self._read_body()
        path = self.path.partition("?")[0]
        self._api: Api = "anthropic" if "anthropic-version" in self.headers or "/messages" in path else "openai"
        try:
            action = self._prepare(path)
        except BadRequest as error:
            self._send_error(*error.args)
        except KeyError as error:
            self._send_error(400, f"Missing required parameter: {error}.")
        except (ValueError, TypeError, AttributeError, IndexError, RecursionError) as error:
            self._send_error(400, f"The request is not valid: {error}")
        else:
            action()

    do_GET = do_PUT = do_PATCH = do_DELETE = do_POST  # noqa: N815

    def _read_body(self) -> bytes:
        if "transfer-encoding" not in self.headers:
            return self.rfile.read(int(self.headers.get("content-length", 0)))
        data = b""
        while size := int(self.rfile.readline().partition(b";")[0].strip() or b"0", 16):
            data += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return data

    def _prepare(self, path: str) -> Callable[[], None]:
        """Understand the request, and return what sends its response."""
        if self.command == "GET" and path.endswith("/models"):
            return lambda: self._send_json(_models())
        known = (*_DIALECTS, "/embeddings", "/count_tokens")
        if self.command != "POST" or (ending := next(filter(path.endswith, known), None)) is None:
            raise BadRequest(
                404, f"Invalid URL ({self.command} {path}); this stand-in has {', '.join(known)} and /models"
            )
        body, tokens = json.loads(self._data), estimated_tokens(self._data)
        if ending == "/count_tokens":
            return lambda: self._send_json({"input_tokens": tokens})
        if "model" not in body:
            raise KeyError("model")
        with self.provider.lock:
            exhausted = self.provider.limits.admit(tokens)
        if exhausted is not None:
            return lambda: self._send_error(429, f"Rate limit reached for {exhausted[0]} per minute.", exhausted[1])
        if ending == "/embeddings":
            embeddings = _embeddings(body, tokens)
            return lambda: self._send_json(embeddings, self.provider.first_token_s)
        dialect = _DIALECTS[ending]
        answer = Answer(body, self._reply(dialect, body), self._serial, int(time.time()), tokens)
        if body.get("stream"):
            events = list(dialect.events(answer))
            return lambda: self._send_stream(events)
        delay_s = self.provider.first_token_s + max(0, answer.reply.token_count - 1) * self.provider.token_s
        response = dialect.response(answer)
        return lambda: self._send_json(response, delay_s)

    def _reply(self, dialect: _Dialect, body: Json) -> Reply:
        provider, conversation = self.provider, dialect.read_request(body)
        if previous := body.get("previous_response_id"):
            if previous not in provider.stored:
                raise BadRequest(400, f"Previous response with id {previous!r} not found.")
            conversation.turns.sort(key=lambda turn: turn.role != "system")
            start = sum(turn.role == "system" for turn in conversation.turns)
            conversation.turns[start:start] = provider.stored[previous]
        conversation.validate()
        reply = provider.replies.to(conversation).within(conversation.tokens_max)
        calls = (call._replace(id=f"{dialect.CALL_PREFIX}{self._serial}{n}") for n, call in enumerate(reply.calls))
        reply = replace(reply, calls=tuple(calls))
        with provider.lock:
            provider.limits.charge_output(reply.token_count)
        if dialect is openai_responses and body.get("store") is not False:
            turns = [turn for turn in conversation.turns if turn.role != "system"]
            provider.stored[f"resp_{self._serial}"] = [*turns, Turn("assistant", reply.text, reply.calls)]
        return reply

    def _send_head(self, status: int, headers: dict[str, str]) -> None:
        self.send_response(status, reason_of(status))
        identity = {"request-id" if self._api == "anthropic" else "x-request-id": f"req_{self._serial}"}
        with self.provider.lock:
            headers = {**headers, **identity, **self.provider.limits.headers(self._api)}
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def _send_body(self, status: int, headers: dict[str, str], data: bytes) -> None:
        self._send_head(status, {**headers, "content-length": str(len(data))})
        self.wfile.write(data)

    def _send_error(self, status: int, message: str, retry_after_ns: int | None = None) -> None:
        self._send_body(status, *error_response(self._api, status, message, retry_after_ns))

    def _send_json(self, body: Json, delay_s: float = 0) -> None:
        time.sleep(delay_s)
        self._send_body(200, {"content-type": "application/json"}, json.dumps(body).encode())

    def _send_stream(self, events: list[Event]) -> None:
        time.sleep(self.provider.first_token_s)
        self._send_head(200, {"content-type": "text/event-stream; charset=utf-8", "transfer-encoding": "chunked"})
        delay_s = 0.0
        for name, data, has_token in events:
            if has_token:
                if delay_s:
                    self.wfile.flush()
                    time.sleep(delay_s)
                delay_s = self.provider.token_s
            text = f"event: {name}\n" if name else ""
            chunk = f"{text}data: {data if isinstance(data, str) else json.dumps(data)}\n\n".encode()
            self.wfile.write(b"%x\r\n%b\r\n" % (len(chunk), chunk))
        self.wfile.write(b"0\r\n\r\n")


def _models() -> Json:
    """Return a list that fits both providers. Requests may name any model."""
    model = {
        "id": _MODEL_NAME, "object": "model", "created": 0, "owned_by": "system", "type": "model",
        "created_at": "1970-01-01T00:00:00Z", "display_name": _MODEL_NAME,
    }  # fmt: skip
    return {"object": "list", "data": [model], "has_more": False, "first_id": _MODEL_NAME, "last_id": _MODEL_NAME}


def _embeddings(body: Json, tokens: int) -> Json:
    given = body["input"]
    inputs = [given] if isinstance(given, str) or isinstance(given[0], int) else given
    dimensions = body.get("dimensions") or (_LARGE_DIMENSIONS if body["model"].endswith("-large") else _DIMENSIONS)
    if not 1 <= dimensions <= 4 * _LARGE_DIMENSIONS:
        raise BadRequest(400, f"expected dimensions from 1 to {4 * _LARGE_DIMENSIONS}, found {dimensions}")
    data = []
    for index, text in enumerate(inputs):
        vector: Any = embedding(text, dimensions)
        if body.get("encoding_format") == "base64":
            vector = base64.b64encode(struct.pack(f"<{dimensions}f", *vector)).decode()
        data.append({"object": "embedding", "index": index, "embedding": vector})
    usage = {"prompt_tokens": tokens, "total_tokens": tokens}
    return {"object": "list", "data": data, "model": body["model"], "usage": usage}


class _Server(ThreadingHTTPServer):
    request_queue_size = 1_024


def main() -> None:
    _Handler.provider = _Provider(json.loads(base64.b64decode(sys.argv[1])))
    if certificate := os.environ.get("SEEDSTORM_CERTIFICATE"):
        context, secure = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), _Server(("0.0.0.0", _TLS_PORT), _Handler)
        context.load_cert_chain(certificate)
        secure.socket = context.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=secure.serve_forever, args=(None,), daemon=True).start()
    _Server(("0.0.0.0", _PORT), _Handler).serve_forever(None)  # type: ignore[arg-type]  # it never polls
