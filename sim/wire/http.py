"""What HTTP/1, HTTP/2 and gRPC share: the parts of a message, its idempotency key, and whether a POST only reads.

These are the only such rules. Most are guesses from names, so they are narrow, and each returns its reason for the
user. This module imports no other of ours except `names.py`, because the records in `sim/world` use it.
"""

import json
import re
import zlib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple
from urllib.parse import parse_qs, unquote_to_bytes

from sim.wire.names import path_pattern

HTTP2_PREFACE: Final = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
KEPT_BYTES_MAX: Final = 1 << 20
SAFE_METHODS: Final = ("GET", "HEAD", "OPTIONS", "TRACE")  # RFC 9110, section 9.2.1
IDEMPOTENT_METHODS: Final = (*SAFE_METHODS, "PUT", "DELETE")  # section 9.2.2

_CHUNK_ENDS = {
    "text/event-stream": re.compile(rb"\n\r?\n"),
    **dict.fromkeys(("application/x-ndjson", "application/jsonl", "application/jsonlines"), re.compile(rb"\n")),
}
# These three match a name in lower case, without its punctuation.
_KEY_NAME = re.compile(r"\w*(idempoten(cy|ce|t)|dedup(e|lication)?)(key|id|token)|x?idempotency")
_OTHER_KEY_HEADER = re.compile(r"(paypal|repeatability)requestid")  # X-Request-Id only traces an attempt
_AWS_KEY_FIELD = re.compile(r"client(request)?token")
_FIELD_DEPTH_MAX = 8
_JSON_MEMBER = re.compile(rb'"([\w-]+)"\s*:\s*(?:"([^"]+)"|(\d+))')
_FORM_PART = re.compile(rb'(?i)form-data; name="([\w-]+)"\r\n(?:[^\r]+\r\n)*\r\n([^\r]+)\r\n--')

_READ_PATH = re.compile(r"(?i)/_?(token|login|introspect|search|query|validate|embed|embeddings|rerank)/?$")
_MODEL_PATH = re.compile(r"(?i)/(completions|responses)/?$")
_SQL_WRITE = re.compile(
    rb"(?i)(insert|replace|merge)\b.{1,20}into\b|update\b.{1,99}set\b|delete\b.{1,9}from\b", re.DOTALL
)
_PROCEDURE_PATH = re.compile(r"/\w+(?:\.\w+)+/(\w+)$")  # of Twirp and Connect
_READ_PROCEDURE = re.compile(
    r"(Batch)?(Get|List|Search|Query|Describe|Lookup|Read|Count|Watch)(?![a-z])|(Health)?Check$|(Ping|Range|Scan)$"
)
_IDEMPOTENT_PROCEDURE = re.compile(r"(Delete|Upsert)(?![a-z])")
_COMPOUND_PROCEDURE = re.compile(r"(And|Or|Modify)[A-Z]")
_GRAPHQL_IGNORED = re.compile(r'(?s)""".*?"""|"(?:[^"\\]++|\\.)*+"|#[^\n]*')
_GRAPHQL_OPERATION = re.compile(r"(?:^|\})[\s,]*(query|mutation|subscription|(?=\{))\s*(\w*)\s*[({@]")


class IdempotencyKey(NamedTuple):
    """`name` is that of the header or the field. Only a header such as Idempotency-Key is no guess."""

    name: str
    value: str
    is_guess: bool


@dataclass(eq=False)
class HttpMessage:
    """A message grows while its bytes pass. Header names are in lower case, except in `written_headers`."""

    headers: dict[str, str] = field(default_factory=dict)
    written_headers: list[tuple[str, str]] = field(default_factory=list)
    body: bytearray = field(default_factory=bytearray)
    is_complete: bool = False

    @property
    def media_type(self) -> str:
        return self.headers.get("content-type", "").partition(";")[0].strip().lower()

    @property
    def is_grpc(self) -> bool:
        return self.media_type.partition("+")[0] == "application/grpc"


@dataclass(eq=False)
class HttpResponse(HttpMessage):
    """A gRPC response gets the `status` that corresponds to its code."""

    status: int | None = None
    chunks_before: int = 0
    """How many events, lines or other chunks of the body have passed."""

    @property
    def length(self) -> int | None:
        announced = "" if "transfer-encoding" in self.headers else self.headers.get("content-length", "")
        return int(announced) if announced.isdecimal() else None

    @property
    def chunk_end(self) -> re.Pattern[bytes] | None:
        """What ends an event or a JSON line, if the body consists of those."""
        is_plain = self.headers.get("content-encoding", "identity") == "identity"
        return _CHUNK_ENDS.get(self.media_type) if is_plain else None

    @property
    def is_event_stream(self) -> bool:
        return self.chunk_end is not None and self.length is None


@dataclass(eq=False)
class HttpRequest(HttpMessage):
    """`method` is empty until the head is complete. `target` is the path with its query."""

    method: str = ""
    target: str = ""

    @property
    def path(self) -> str:
        return self.target.partition("?")[0]

    @property
    def name(self) -> str:
        """The method and the path, with `*` for each id."""
        return f"{self.method} {self.path if self.is_grpc else path_pattern(self.path)}"

    @property
    def fields(self) -> dict[str, Any]:
        return _form_fields(self.target.partition("?")[2]) | self.body_fields

    @property
    def body_fields(self) -> dict[str, Any]:
        """The values of a JSON object or a form. The fields of a Protocol Buffers message have numbers as names."""
        body = self._content
        if self.media_type.endswith("x-www-form-urlencoded") and not body.startswith(b"{"):
            return _form_fields(body.decode("latin-1"))
        with suppress(ValueError, LookupError, RecursionError):
            value = _protobuf_fields(body) if self.is_grpc and not body.startswith(b"{") else json.loads(body)
            if isinstance(value, dict):
                return value
        return {}

    def named_values(self) -> Iterator[tuple[str, str]]:
        """Yield the strings and integers among the fields, including nested ones, each with its own name."""
        body_fields = self.body_fields
        yield from _named_values(_form_fields(self.target.partition("?")[2]) | body_fields, _FIELD_DEPTH_MAX)
        if not body_fields:  # a multipart form, a JSON array, JSON lines, or JSON that was cut
            pattern = _FORM_PART if self.media_type.startswith("multipart/") else _JSON_MEMBER
            for name, *value in pattern.findall(self._content):
                yield name.decode(), b"".join(value).decode(errors="replace")

    @property
    def further_messages(self) -> bytes:
        """What a gRPC stream has behind its first message, which gives the `fields`."""
        return bytes(self.body[5 + int.from_bytes(self.body[1:5]) :]) if self.is_grpc else b""

    @property
    def _content(self) -> bytes:
        """The body or its first gRPC message, decompressed if it uses gzip or deflate."""
        content = bytes(self.body)
        is_compressed = "content-encoding" in self.headers
        if self.is_grpc:  # a message begins with that flag, and with its length
            is_compressed = content.startswith(b"\1")
            content = content[5 : 5 + int.from_bytes(content[1:5])]
        if is_compressed:
            with suppress(zlib.error):
                return zlib.decompressobj(zlib.MAX_WBITS | 32).decompress(content, KEPT_BYTES_MAX)  # either header
        return content

    @property
    def idempotency_key(self) -> IdempotencyKey | None:
        for name, value in self.headers.items():
            if value and (_KEY_NAME.fullmatch(_letters(name)) or _OTHER_KEY_HEADER.fullmatch(_letters(name))):
                return IdempotencyKey(name, value, is_guess="idempotency" not in name)
        keys = [(name, value) for name, value in self.named_values() if _KEY_NAME.fullmatch(_letters(name))]
        if keys:  # a batch has one for each entry
            return IdempotencyKey(keys[0][0], " ".join(value for _, value in keys), is_guess=True)
        for name, value in _named_values(self.fields, 1):
            is_request_id = _letters(name) == "requestid" and not value.isdigit()  # Google's AIP-155
            if is_request_id or ("x-amz-date" in self.headers and _AWS_KEY_FIELD.fullmatch(_letters(name))):
                return IdempotencyKey(name, value, is_guess=True)
        return None

    @property
    def is_repeatable(self) -> bool:
        """Whether the protocol allows a proxy to send it again."""
        if self.method in IDEMPOTENT_METHODS:
            return True
        key = self.idempotency_key
        return key is not None and not key.is_guess

    @property
    def why_harmless(self) -> str:
        """Why a POST seems safe to repeat without a key, or ""."""
        if self.method != "POST":
            return ""
        fields = self.fields
        if kinds := _graphql_kinds(fields):
            return "" if "mutation" in kinds else "it is a GraphQL query"
        if procedure := self._procedure:
            is_harmless = _READ_PROCEDURE.match(procedure) or _IDEMPOTENT_PROCEDURE.match(procedure)
            return f"it calls {procedure}" if is_harmless and not _COMPOUND_PROCEDURE.search(procedure) else ""
        is_chat = "anthropic-version" in self.headers or self.path.endswith("/chat/completions")
        if is_chat or (_MODEL_PATH.search(self.path) and self._names_a_model):
            return "it asks a model"
        if "x-amz-content-sha256" in self.headers and fields.keys() & {"uploads", "uploadId", "delete"}:
            return "it uploads or deletes S3 objects"
        if (ending := _READ_PATH.search(self.path)) is None:
            return ""
        if ending[1].lower() == "query" and _SQL_WRITE.search(unquote_to_bytes(self.target.encode() + self._content)):
            return ""
        return f"its path ends in {ending[0]}"

    @property
    def _names_a_model(self) -> bool:
        """Some servers have only one model to complete a prompt. In a body that was cut, the name may come later."""
        names = {"model", "prompt"} if "completions" in self.path else {"model"}
        return len(self.body) == KEPT_BYTES_MAX or not names.isdisjoint(self.fields)

    @property
    def _procedure(self) -> str:
        """The name of the remote procedure that it calls, if any."""
        if self.is_grpc or _PROCEDURE_PATH.search(self.path):
            return self.path.rpartition("/")[2]
        return self.headers.get("x-amz-target", "").rpartition(".")[2]


def _letters(name: str) -> str:
    return re.sub(r"[\W_]", "", name).lower()


def _named_values(value: object, depth: int, name: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(value, dict) and depth:
        for key, member in value.items():
            yield from _named_values(member, depth - 1, key)
    elif isinstance(value, list) and depth:
        for member in value:
            yield from _named_values(member, depth - 1, name)
    elif type(value) in (str, int) and value != "":
        yield name, str(value)


def _form_fields(text: str) -> dict[str, Any]:
    return _unpacked(parse_qs(text, keep_blank_values=True))


def _unpacked(fields: Mapping[str, list[Any]]) -> dict[str, Any]:
    """Only a name that occurs several times keeps its list."""
    return {name: values[0] if len(values) == 1 else values for name, values in fields.items()}


def _protobuf_fields(data: bytes) -> dict[str, Any]:
    """Without a schema, each value is either an integer or text."""
    fields: dict[str, list[Any]] = {}
    offset = 0
    while offset < len(data):
        tag, offset = _varint(data, offset)
        values = fields.setdefault(str(tag >> 3), [])
        wire_type = tag & 7
        if wire_type == 0:
            number, offset = _varint(data, offset)
            values.append(number)
            continue
        size, offset = _varint(data, offset) if wire_type == 2 else ({1: 8, 5: 4}[wire_type], offset)
        if offset + size > len(data):
            raise ValueError("the field is longer than its message")
        values.append(data[offset : offset + size].decode(errors="backslashreplace"))
        offset += size
    return _unpacked(fields)


def _varint(data: bytes, offset: int) -> tuple[int, int]:
    if data[offset] < 0x80:
        return data[offset], offset + 1
    higher, end = _varint(data, offset + 1)
    return data[offset] & 0x7F | higher << 7, end


def _graphql_kinds(fields: Mapping[str, Any]) -> set[str]:
    """Return the kinds of the operations that a GraphQL request may run. For any other request, the set is empty."""
    document = fields.get("query")
    if not isinstance(document, str) or fields.keys() - {"query", "variables", "operationName", "extensions"}:
        return set()
    operations = _GRAPHQL_OPERATION.findall(_GRAPHQL_IGNORED.sub(" ", document))
    chosen = [kind for kind, name in operations if name and name == fields.get("operationName")]
    return {kind or "query" for kind in chosen or [kind for kind, _ in operations]}
