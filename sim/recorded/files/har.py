"""Reads HAR 1.2, as browsers and proxies save it.

A redirect and the request that follows it are two entries. The replay follows no redirect itself, so both are kept.
"""

import base64
import json
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any, NamedTuple
from urllib.parse import urlencode, urljoin, urlsplit

from sim.recorded.files.messages import LOCAL_HOSTS, BadRecording, Reply, Request
from sim.recorded.files.source import BOUNDARY, FORM, Part, Source, header_of, multipart, unexpected
from sim.world.units import format_count

_ASSET = re.compile(r"(?i)\.(css|m?js|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|webmanifest)$")
_EMPTY_FILE = re.compile(r'filename="([^"]+)"\r\n(?:[^\r\n]+\r\n)*\r\n\r\n--')
_INSTEAD = "write this request as a curl line or in a .http file"


class _Entry(NamedTuple):
    """`request` has no body yet, since only the bodies of the requests that are kept must be complete."""

    request: Request
    host: str
    started: datetime | None
    data: Any


def read_har(text: str, source: Source) -> None:
    """Keep the requests to the application: those to this machine, or else to the host that gets the most changes."""
    entries = _entries(text, source.name)
    hosts = [entry.host for entry in entries if entry.host]
    changed = [entry.host for entry in entries if entry.host and not entry.request.is_safe]
    own = set(LOCAL_HOSTS) & set(hosts) or {host for host, _ in Counter(changed or hosts).most_common(1)}
    has_replies = any(entry.request.recorded for entry in entries)  # an API client exports requests alone
    left_out = Counter[str]()
    for entry in entries:
        request = entry.request
        with _reading(request.place, "an entry of HAR 1.2"):
            if kind := _kind_of_noise(entry, own):
                left_out[kind] += 1
            elif reason := _why_not_received(entry, has_replies=has_replies):
                source.remark(f"left out, because {reason}", request.place)
            else:
                source.add(_with_body(request, entry.data["request"]))
    if left_out:
        kinds = [kind for kind, _ in left_out.most_common()]
        listed = ", ".join(kinds[:6]) + (f" and {len(kinds) - 6} more" if len(kinds) > 6 else "")
        source.remark(f"left out {format_count(left_out.total(), 'request')} for {listed}")


@contextmanager
def _reading(place: str, expected: str) -> Iterator[None]:
    try:
        yield
    except json.JSONDecodeError as error:
        raise BadRecording(f"{place}:{error.lineno}: expected the JSON of a HAR file: {error.msg}") from None
    except (LookupError, TypeError, ValueError, AttributeError, RecursionError, OverflowError) as error:
        found = f"no key {error}" if isinstance(error, KeyError) else str(error)
        raise BadRecording(f"{place}: expected {expected}, found {found}") from None


def _entries(text: str, name: str) -> list[_Entry]:
    """The specification leaves it to the reader to sort the entries. Proxies list them as their replies end."""
    with _reading(name, "a HAR file with requests under log.entries"):
        listed = list(json.loads(text)["log"]["entries"])
    entries = [_entry(data, f"{name}, entry {number}") for number, data in enumerate(listed, 1)]
    undated = [entry for entry in entries if entry.started is None]
    if 0 < len(undated) < len(entries):
        raise BadRecording(f"{undated[0].request.place}: expected startedDateTime, as in the other entries, found none")
    return sorted(entries, key=lambda entry: entry.started or datetime.min)


def _entry(data: Any, place: str) -> _Entry:
    with _reading(place, "an entry of HAR 1.2"):
        sent, url = data["request"], data["request"]["url"]
        started = datetime.fromisoformat(data["startedDateTime"]) if data.get("startedDateTime") else None
        headers = _headers(sent)
        if sent.get("cookies") and not header_of(headers, "cookie"):
            headers += (("Cookie", "; ".join(f"{cookie['name']}={cookie['value']}" for cookie in sent["cookies"])),)
        request = Request(place, sent["method"].upper(), url, headers, recorded=_reply(data.get("response") or {}))
        host = (urlsplit(url).hostname or "") if url.lower().startswith(("http:", "https:", "ws:", "wss:")) else ""
        return _Entry(request, host, started and started.replace(tzinfo=started.tzinfo or UTC), data)


def _headers(message: Any) -> tuple[tuple[str, str], ...]:
    """Leave out the pseudo-headers of HTTP/2."""
    headers = message.get("headers") or ()
    return tuple((header["name"], str(header["value"])) for header in headers if not header["name"].startswith(":"))


def _text(content: Any) -> str:
    text = content.get("text") or ""
    if not isinstance(text, str):
        raise TypeError("a body that is no string")
    if content.get("encoding") == "base64":
        return base64.b64decode(text).decode(errors="surrogateescape")
    return text


def _reply(response: Any) -> Reply | None:
    if (status := int(response.get("status") or 0)) <= 0:
        return None
    headers = _headers(response)
    if response.get("redirectURL") and not header_of(headers, "location"):
        headers += (("Location", str(response["redirectURL"])),)
    return Reply(status, headers, _text(response.get("content") or {}))


def _kind_of_noise(entry: _Entry, own: set[str]) -> str:
    request = entry.request
    if entry.host not in own:
        return entry.host or "URLs without a host"
    if request.method in ("OPTIONS", "CONNECT"):
        return "preflights" if request.method == "OPTIONS" else "tunnels"
    return "static files" if request.is_safe and _ASSET.search(urlsplit(request.url).path) else ""


def _why_not_received(entry: _Entry, *, has_replies: bool) -> str:
    """Return why the application did not get this as an ordinary request, if so."""
    request, reply = entry.request, entry.request.recorded
    if request.url.lower().startswith("ws") or header_of(request.headers, "upgrade").lower() == "websocket":
        return "a WebSocket cannot be replayed"
    if reply is None:
        response = entry.data.get("response") or {}
        error = response.get("_error") or response.get("_failureText") or entry.data.get("_error")
        return f"it failed or was blocked ({error or 'no reply'})" if error or has_replies else ""
    if entry.data.get("_fromCache") and reply.status != 304:
        return "the browser's cache answered it"
    if 300 <= reply.status < 400 and (location := header_of(reply.headers, "location")):
        before, after = urlsplit(request.url), urlsplit(urljoin(request.url, location))
        is_same = (before.hostname, before.path, before.query) == (after.hostname, after.path, after.query)
        is_repeated = request.is_safe or reply.status in (307, 308)
        if is_same and is_repeated and (before.scheme, after.scheme) == ("http", "https"):
            return "it was only redirected to HTTPS"  # over plain HTTP, both entries would take effect
        if header_of(reply.headers, "non-authoritative-reason"):
            return "the browser itself redirected it"
    return ""


def _with_body(request: Request, sent: Any) -> Request:
    posted = sent.get("postData") or {}
    content_type = header_of(request.headers, "content-type") or str(posted.get("mimeType") or "")
    body, params = _text(posted), posted.get("params") or ()
    if params and not body and content_type.lower().startswith("multipart/"):
        boundary = re.search(r'(?i)boundary="?([^";]+)', content_type)
        body = multipart((_part(param, request.place) for param in params), boundary[1] if boundary else BOUNDARY)
        content_type += "" if boundary else f"; boundary={BOUNDARY}"
    elif params and not body:
        body = urlencode([(param["name"], param.get("value") or "") for param in params])
        content_type = content_type or FORM
    if not request.is_safe:  # the GET that follows a redirect may list the size of the POST
        _check_complete(request, body, int(header_of(request.headers, "content-length") or sent.get("bodySize") or 0))
    body.encode(errors="surrogateescape")  # JSON can hold halves of characters, which cannot be sent
    headers = [(key, content_type if key.lower() == "content-type" else value) for key, value in request.headers]
    if body and content_type and not header_of(headers, "content-type"):
        headers.append(("Content-Type", content_type))
    return replace(request, headers=tuple(headers), body=body)


def _part(param: Any, place: str) -> Part:
    is_absent = "fileName" in param and param["fileName"] and "value" not in param
    if is_absent or param.get("value") == "(binary)":
        raise BadRecording(f"{place}: expected the content of the upload {param['name']!r}, found none; {_INSTEAD}")
    content = _text({"text": param.get("value"), "encoding": param.get("encoding")})
    return Part(param["name"], content, param.get("fileName"), param.get("contentType") or "")


def _check_complete(request: Request, body: str, size_bytes: int) -> None:
    """Browsers do not save uploaded files, nor large or binary bodies."""
    place, found_bytes = request.place, len(body.encode(errors="surrogateescape"))
    if size_bytes > 0 and not body:
        raise BadRecording(f"{place}: expected a body of {size_bytes:,} bytes, found none; {_INSTEAD}")
    if (upload := _EMPTY_FILE.search(body)) and size_bytes != found_bytes:
        raise BadRecording(f"{place}: expected the content of the upload {upload[1]!r}, found none; {_INSTEAD}")
    is_encoded = header_of(request.headers, "content-encoding") not in ("", "identity")
    if size_bytes > 0 and size_bytes != found_bytes and (is_encoded or re.search("[\ufffd\x00]", body)):
        raise unexpected(place, f"a binary body of {size_bytes:,} bytes in Base64", body)
