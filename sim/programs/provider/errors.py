"""The error responses and rate-limit headers of model providers. The stand-in and the fault `http` both use them."""

import json
from collections.abc import Mapping
from http import HTTPStatus
from typing import Literal

Api = Literal["openai", "anthropic", ""]

_SECOND, _MS = 10**9, 10**6
_BYTES_PER_TOKEN = 4
_OPENAI_PATHS = ("/chat/completions", "/v1/completions", "/v1/responses", "/embeddings")
_OPENAI_ERRORS = {
    401: ("invalid_request_error", "invalid_api_key"),
    429: ("requests", "rate_limit_exceeded"),
}
"""By status, the type and the code."""
_ANTHROPIC_ERRORS = {
    401: "authentication_error", 402: "billing_error", 403: "permission_error", 404: "not_found_error",
    413: "request_too_large", 429: "rate_limit_error", 504: "timeout_error", 529: "overloaded_error",
}  # fmt: skip
_REASONS = {status.value: status.phrase for status in HTTPStatus} | {
    413: "Content Too Large", 414: "URI Too Long", 416: "Range Not Satisfiable", 422: "Unprocessable Content",
}  # fmt: skip
"""Python has these names of RFC 9110 only from 3.13 on."""


def reason_of(status: int) -> str:
    return _REASONS.get(status, "Error")


def api_of(path: str, headers: Mapping[str, str]) -> Api:
    """Return the provider whose API a request belongs to, if any. Header names are in lower case."""
    if "anthropic-version" in headers:
        return "anthropic"
    return "openai" if path.endswith(_OPENAI_PATHS) else ""


def estimated_tokens(data: bytes | bytearray) -> int:
    return -(-len(data) // _BYTES_PER_TOKEN)


def error_response(
    api: Api, status: int, message: str, retry_after_ns: int | None = None
) -> tuple[dict[str, str], bytes]:
    """Return the headers and the body of an error. Without an `api`, they are those of a plain gateway."""
    headers = {"content-type": "application/json"}
    if retry_after_ns is not None:
        headers["retry-after"] = str(-(-retry_after_ns // _SECOND))
    body: object = {"error": message}
    if api == "anthropic":
        kind = _ANTHROPIC_ERRORS.get(status, "api_error" if status >= 500 else "invalid_request_error")
        body = {"type": "error", "error": {"type": kind, "message": "Overloaded" if status == 529 else message}}
        headers |= {"anthropic-ratelimit-requests-remaining": "0"} if status == 429 else {}
    elif api == "openai":
        kind, code = _OPENAI_ERRORS.get(status, ("server_error" if status >= 500 else "invalid_request_error", None))
        body = {"error": {"message": message, "type": kind, "param": None, "code": code}}
        headers |= {"x-ratelimit-remaining-requests": "0"} if status == 429 else {}
        if retry_after_ns is not None:
            headers["retry-after-ms"] = str(-(-retry_after_ns // _MS))
            headers |= {"x-ratelimit-reset-requests": f"{headers['retry-after-ms']}ms"} if status == 429 else {}
    return headers, json.dumps(body).encode()
