"""Reads recorded requests from a HAR file, a `.http` file or curl lines.

In all three, `{{name}}` then stands for a value that an earlier reply gives.
"""

import base64
import binascii
import json
import os
import re
import shlex
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final
from urllib.parse import quote_plus, urlencode, urlsplit

from sim.steps.names import path_pattern
from sim.world.units import format_count

REQUESTS_MAX: Final = 200
VARIABLE: Final = re.compile(r"{{\s*([^{}]+?)\s*}}")
LOCAL_HOSTS: Final = ("localhost", "127.0.0.1", "0.0.0.0", "::1")
_BYTES_MAX = 100 << 20
_REQUEST_LINE = re.compile(
    r"(?i)(?:(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\s+)?((?:https?://|/|{{).*?)(?:\s+HTTP/[\d.]+)?"
)
_ASSET = re.compile(r"(?i)\.(css|m?js|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|webmanifest)$")
_CURL = re.compile(r"(?m)^\s*(?:\$ )?(?:(?:export )?\w+=\"?\$\(\s*)?curl\s")
_CURL_VALUES = {
    "-X": "--request", "-H": "--header", "-d": "--data", "-u": "--user", "-b": "--cookie", "-A": "--user-agent",
    "-e": "--referer", "-o": "--output", "-c": "--cookie-jar", "-w": "--write-out", "-m": "--max-time",
}  # fmt: skip
_CURL_DATA = ("--data", "--data-raw", "--data-binary", "--data-ascii", "--data-urlencode", "--json")
_CURL_WITH_VALUE = (*_CURL_VALUES.values(), *_CURL_DATA, "--url", "--connect-timeout", "--retry", "--oauth2-bearer")
_CURL_HARMLESS = re.compile(
    r"-[sSfvikLg#N]+|--(silent|show-error|fail|fail-with-body|verbose|include|insecure|location|compressed|globoff"
    r"|no-buffer|no-progress-meter|http1\.1|http2)"
)


class BadRecording(Exception):
    """The message names the file, and if possible the line."""


@dataclass(frozen=True)
class Reply:
    """An HTTP response. Bodies are decoded as UTF-8, with surrogates for all other bytes."""

    status: int
    headers: tuple[tuple[str, str], ...] = ()
    body: str = ""


@dataclass(frozen=True)
class Request:
    """One recorded request. `place` is its file and line, or its number in a HAR file."""

    place: str
    method: str
    url: str
    headers: tuple[tuple[str, str], ...] = ()
    body: str = ""
    label: str = ""
    """The name by which later requests refer to its reply."""
    captures: tuple[tuple[str, str], ...] = ()
    """Variables, each with the path of its value in the reply's JSON."""
    recorded: Reply | None = None

    @property
    def name(self) -> str:
        return f"{self.method} {path_pattern(VARIABLE.sub('0', urlsplit(self.url).path) or '/')}"

    @property
    def is_safe(self) -> bool:
        """Whether HTTP says that it changes nothing (RFC 9110, section 9.2.1)."""
        return self.method in ("GET", "HEAD", "OPTIONS")


@dataclass
class Recording:
    """The requests of a file, and a note on those that were left out."""

    path: str
    requests: list[Request] = field(default_factory=list)
    note: str = ""


def read_recording(name: str, folders: Sequence[str]) -> Recording:
    """Read the file of this name in one of the folders. Its content decides its format. Raise BadRecording."""
    path = next(filter(os.path.isfile, (os.path.join(folder, name) for folder in folders)), "")
    if not path:
        raise BadRecording(f"there is no file {name!r} beside the scenario")
    text, recording = _read_text(Path(path), name), Recording(path)
    if re.match(r"\s*{(?!{)", text):
        recording.requests, recording.note = _from_har(text, name)
    else:
        read = _from_curl if _CURL.search(text) else _from_http
        recording.requests = list(read(text, name, Path(path).parent))
    if not 1 <= len(recording.requests) <= REQUESTS_MAX:
        raise BadRecording(f"{name}: expected 1 to {REQUESTS_MAX} requests, found {len(recording.requests):,}")
    for request in recording.requests:
        try:
            _ = urlsplit(VARIABLE.sub("1", request.url)).port
        except ValueError as error:
            raise BadRecording(f"{request.place}: expected a URL, found {request.url!r}: {error}") from None
    return recording


def _read_bytes(path: Path, place: str) -> bytes:
    try:
        if (size := path.stat().st_size) > _BYTES_MAX:
            raise BadRecording(f"{place}: expected at most {_BYTES_MAX >> 20} MiB, found {size:,} bytes")
        return path.read_bytes()
    except OSError as error:
        raise BadRecording(f"{place}: cannot read {path.name}: {error.strerror}") from None


def _read_text(path: Path, place: str) -> str:
    data = _read_bytes(path, place)
    try:
        text = data.decode("utf-16" if data[:2] in (BOM_UTF16_LE, BOM_UTF16_BE) else "utf-8-sig")
    except UnicodeDecodeError:
        text = data.decode("cp1252", "replace")
    return re.sub(r"\r\n?", "\n", text)


def _body_from(path: Path, place: str) -> str:
    return _read_bytes(path, place).decode(errors="surrogateescape")


def _expanded(text: str, variables: dict[str, str]) -> str:
    return VARIABLE.sub(lambda match: variables.get(match[1], match[0]), text)


# HAR 1.2, as browsers and proxies save it.


def _from_har(text: str, name: str) -> tuple[list[Request], str]:
    """Keep the requests to the application: those to this machine, or else to the host that gets the most changes."""
    try:
        entries = json.loads(text)["log"]["entries"]
        requests = [_har_entry(entry, f"{name}, entry {number}") for number, entry in enumerate(entries, 1)]
        hosts = [urlsplit(request.url).hostname or "" for request in requests]
    except json.JSONDecodeError as error:
        raise BadRecording(f"{name}:{error.lineno}: expected the JSON of a HAR file: {error.msg}") from None
    except (LookupError, TypeError, ValueError, AttributeError, RecursionError, binascii.Error) as error:
        found = f"no key {error}" if isinstance(error, KeyError) else str(error)
        raise BadRecording(f"{name}: expected a HAR file with requests under log.entries, found {found}") from None
    changed = [host for host, request in zip(hosts, requests, strict=True) if not request.is_safe]
    own = set(LOCAL_HOSTS) & set(hosts) or {host for host, _ in Counter(changed or hosts).most_common(1)}
    kept = [
        request
        for host, request in zip(hosts, requests, strict=True)
        if host in own and request.url.startswith("http") and request.method != "OPTIONS"
        if not (request.is_safe and _ASSET.search(urlsplit(request.url).path))
    ]
    left_out = format_count(len(requests) - len(kept), "request")
    note = f"{name}: left out {left_out} for static files, preflights or other hosts"
    return kept, note if len(kept) < len(requests) else ""


def _har_entry(entry: Any, place: str) -> Request:
    request, response = entry["request"], entry.get("response") or {}
    posted, content = request.get("postData") or {}, response.get("content") or {}
    body = posted.get("text") or urlencode([(one["name"], one.get("value", "")) for one in posted.get("params", ())])
    answer = content.get("text") or ""
    if content.get("encoding") == "base64":
        answer = base64.b64decode(answer).decode(errors="surrogateescape")
    headers = _har_headers(request)
    if posted.get("mimeType") and not any(key.lower() == "content-type" for key, _ in headers):
        headers += (("Content-Type", str(posted["mimeType"])),)
    recorded = Reply(int(response["status"]), _har_headers(response), str(answer)) if response.get("status") else None
    return Request(place, request["method"].upper(), str(request["url"]), headers, str(body), recorded=recorded)


def _har_headers(message: Any) -> tuple[tuple[str, str], ...]:
    return tuple((one["name"], str(one["value"])) for one in message.get("headers", ()) if one["name"][:1] != ":")


# The .http files of Visual Studio Code's REST Client and of JetBrains' editors.


def _from_http(text: str, name: str, folder: Path) -> Iterator[Request]:
    blocks: list[list[tuple[int, str]]] = [[]]
    for number, line in enumerate(text.split("\n"), 1):
        if line.startswith("###"):
            blocks.append([])
        else:
            blocks[-1].append((number, line))
    variables: dict[str, str] = {}
    for lines in blocks:
        label = ""
        while lines and re.match(r"\s*($|#|//|@)", line := lines[0][1]):
            del lines[0]
            if named := re.match(r"\s*(?:#|//)\s*@name[\s=]+(\S+)", line):
                label = named[1]
            elif assigned := re.fullmatch(r"\s*@([\w.-]+)\s*=\s*(.*?)\s*", line):
                variables[assigned[1]] = _expanded(assigned[2], variables)
        if lines:
            expanded = [(number, _expanded(line, variables)) for number, line in lines]
            yield replace(_http_block(expanded, name, folder), label=label)


def _http_block(lines: list[tuple[int, str]], name: str, folder: Path) -> Request:
    number, first = lines.pop(0)
    place = f"{name}:{number}"
    if (start := _REQUEST_LINE.fullmatch(first.strip())) is None:
        raise BadRecording(f"{place}: expected a request such as `POST http://localhost/orders`, found {first[:60]!r}")
    headers: list[tuple[str, str]] = []
    url = re.sub(r"^{{[^{}]+}}(?=/)", "", start[2])  # an undefined {{host}} is the workload's system
    while lines and (line := lines[0][1].strip()) and not line.startswith(">"):
        number = lines.pop(0)[0]
        if line[0] in "?&" and not headers:
            url += line
        elif header := re.fullmatch(r"([\w-]+)\s*:\s*(.*)", line):
            headers.append(
                (header[1], _with_basic_encoded(header[2]) if header[1].lower() == "authorization" else header[2])
            )
        elif not line.startswith(("#", "//")):
            raise BadRecording(
                f"{name}:{number}: expected a header, or an empty line before the body, found {line[:60]!r}"
            )
    body, _, script = "\n".join(("", *(line for _, line in lines))).partition("\n> {%")
    body = re.sub(r"(\n\s*(#|//).*|\s)+$", "", body).strip("\n")
    if included := re.fullmatch(r"<@?\s+(\S.*)", body):
        body = _body_from(folder / included[1], place)
    elif any(value.startswith("application/x-www-form-urlencoded") for _, value in headers):
        body = re.sub(r"\s*\n\s*", "", body)
    elif any(value.startswith("multipart/") for _, value in headers):
        body = body.replace("\n", "\r\n") + "\r\n"
    captures = re.findall(r"""client\.global\.set\(\s*["']([^"']+)["']\s*,\s*response\.body\.([\w.\[\]]+)""", script)
    return Request(place, (start[1] or "GET").upper(), url, tuple(headers), body, captures=tuple(captures))


def _with_basic_encoded(value: str) -> str:
    """Both editors accept `Basic USER PASSWORD` and `Basic USER:PASSWORD`."""
    plain = re.fullmatch(r"(?i)basic\s+([^\s:]+)[\s:]+(\S+)", value)
    return _basic(f"{plain[1]}:{plain[2]}") if plain else value


def _basic(credentials: str) -> str:
    return f"Basic {base64.b64encode(credentials.encode()).decode()}"


# curl lines, as in a shell script or from a browser's "Copy as cURL". No shell runs them.


def _from_curl(text: str, name: str, folder: Path) -> Iterator[Request]:
    variables: dict[str, str] = {}
    for number, command in _shell_commands(text, name):
        place = f"{name}:{number}"
        capture = re.fullmatch(
            r"(?s)(?:export )?(\w+)=\"?\$\(\s*(curl\s.*)\|\s*jq\s[^.]*\.([\w.\[\]]+)['\"]?\s*\)\"?", command
        )
        words = _shell_words(capture[2] if capture else command, variables)
        if words[0] == "curl":
            captures = ((capture[1], capture[3]),) if capture else ()
            variables.pop(capture[1] if capture else "", None)
            yield replace(_curl_request(words[1:], place, folder), captures=captures)
        elif (assigned := re.fullmatch(r"(?s)(?:export )?(\w+)=(.*)", " ".join(words))) and "$(" not in command:
            variables[assigned[1]] = assigned[2]
        elif words[0] not in ("set", "echo", "sleep"):
            expected = "a curl command, NAME=VALUE or NAME=$(curl ... | jq -r .field)"
            raise BadRecording(f"{place}: expected {expected}, found {command[:60]!r}")


def _shell_commands(text: str, name: str) -> Iterator[tuple[int, str]]:
    """Yield each command with its first line. It goes on after a backslash, and inside quotes."""
    pending, first = "", 0
    for number, line in enumerate(text.split("\n"), 1):
        if not pending and line.strip()[:1] in ("", "#"):
            continue
        first, pending = first if pending else number, pending + line
        if pending.endswith("\\"):
            pending = pending[:-1]
        elif re.search(
            r"""['"]""", re.sub(r"""(?s)\\.|\$'(\\.|[^'\\])*'|'[^']*'|"(\\.|[^"\\])*"|\s#.*""", "", pending)
        ):
            pending += "\n"
        else:
            yield first, pending.strip().removeprefix("$ ")
            pending = ""
    if pending:
        raise BadRecording(f"{name}:{first}: expected the end of this command, found an open quote or a last backslash")


def _shell_words(command: str, variables: dict[str, str]) -> list[str]:
    """Split a command up to its first pipe or redirection. An unknown `$NAME` becomes `{{NAME}}`."""

    def with_variables(text: str) -> str:
        return re.sub(r"(?<!\\)\$(?:{(\w+)}|(\w+))", lambda match: f"{{{{{match[1] or match[2]}}}}}", text)

    parts = []
    for match in re.finditer(
        r"""(?s)\$'((?:\\.|[^'\\])*)'|'[^']*'|"(?:\\.|[^"\\])*"|\\.|\$\{?\w+}?|\s#|\d?>|.""", command
    ):
        part = match[0]
        if part.strip() in ("|", ";", ">", "1>", "2>") or (part.strip() == "#" and len(part) > 1):
            break
        if match[1] is not None:
            part = shlex.quote(match[1].encode("latin-1", "backslashreplace").decode("unicode_escape"))
        parts.append(part if part[0] == "'" else with_variables(part).replace("\\$", "$"))
    return [_expanded(word, variables) for word in shlex.split("".join(parts))] or [""]


def _curl_options(words: list[str], place: str) -> Iterator[tuple[str, str]]:
    while words:
        word = words.pop(0)
        if short := re.fullmatch(r"(?s)-[sSfvikLg#N]*([XHdubAeocwm])(.*)", word):
            word, words[:0] = _CURL_VALUES[f"-{short[1]}"], filter(None, [short[2]])
        if word in _CURL_WITH_VALUE and words:
            yield word, words.pop(0)
        elif word in ("-G", "--get", "-I", "--head"):
            yield "--get" if word in ("-G", "--get") else "--request", "HEAD"
        elif not word.startswith("-"):
            yield "--url", word
        elif not _CURL_HARMLESS.fullmatch(word):
            raise BadRecording(f"{place}: found curl's option {word}, which cannot be replayed; record a HAR file")


def _curl_request(words: list[str], place: str, folder: Path) -> Request:
    given: dict[str, str] = {}
    headers: dict[str, tuple[str, str]] = {}
    data = []
    for option, value in _curl_options(words, place):
        given[option] = value
        if option == "--header":
            key, _, text = value.partition(":")
            headers[key.strip().lower()] = key.strip(), text.strip()
        elif option == "--data-urlencode":
            key, equals, text = value.partition("=") if "=" in value else ("", "", value)
            data.append(f"{key}{equals * bool(key)}{quote_plus(text, safe='{}')}")
        elif option in _CURL_DATA:
            is_file = value.startswith("@") and option != "--data-raw"
            data.append(_body_from(folder / value[1:], place) if is_file else value)
    if "--url" not in given:
        raise BadRecording(f"{place}: expected a URL in this curl command")
    url, body = re.sub(r"^{{[^{}]+}}(?=/)", "", given["--url"]), "&".join(data)
    url = url if "://" in url or url.startswith("/") else f"http://{url}"
    if "--get" in given:
        url, body = f"{url}{'&' if '?' in url else '?'}{body}" if body else url, ""
    implied = {
        "Content-Type": body and ("application/json" if "--json" in given else "application/x-www-form-urlencoded"),
        "Authorization": _basic(given["--user"]) if "--user" in given else "",
        "Cookie": given["--cookie"] if "=" in given.get("--cookie", "") else "",
        "User-Agent": given.get("--user-agent", ""),
        "Referer": given.get("--referer", ""),
    } | ({"Authorization": f"Bearer {given['--oauth2-bearer']}"} if "--oauth2-bearer" in given else {})
    headers = {key.lower(): (key, value) for key, value in implied.items() if value} | headers
    return Request(place, given.get("--request", "POST" if body else "GET").upper(), url, tuple(headers.values()), body)
