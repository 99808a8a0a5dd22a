"""Turns the arguments of one curl command into requests, as curl's manual describes them."""

import os
import re
from collections.abc import Iterator
from dataclasses import replace
from urllib.parse import quote, urlsplit

from sim.recorded.files.messages import VARIABLE, BadRecording, Request
from sim.recorded.files.source import BOUNDARY, FORM, Part, Source, basic, multipart, unexpected, url_encoded

_SHORT = {
    "X": "request", "H": "header", "d": "data", "F": "form", "T": "upload-file", "u": "user", "b": "cookie",
    "A": "user-agent", "e": "referer", "o": "output", "c": "cookie-jar", "D": "dump-header", "w": "write-out",
    "m": "max-time", "G": "get", "I": "head", "L": "location", "g": "globoff", "i": "include", ":": "next",
    "s": "silent", "S": "show-error", "f": "fail", "v": "verbose", "k": "insecure", "#": "progress-bar",
    "N": "no-buffer", "4": "ipv4", "6": "ipv6", "q": "disable", "O": "remote-name",
}  # fmt: skip
_DATA = ("data", "data-raw", "data-binary", "data-ascii", "data-urlencode", "json")
_WITH_VALUE = (
    *_DATA, "request", "header", "form", "form-string", "upload-file", "user", "oauth2-bearer", "cookie", "user-agent",
    "referer", "url", "url-query", "output", "cookie-jar", "dump-header", "write-out", "max-time", "connect-timeout",
    "retry", "retry-delay", "retry-max-time", "max-redirs", "cacert", "noproxy",
)  # fmt: skip
_SWITCHES = (
    "get", "head", "location", "globoff", "include", "show-headers", "next", "silent", "show-error", "fail",
    "fail-with-body", "verbose", "insecure", "progress-bar", "no-buffer", "no-progress-meter", "ipv4", "ipv6",
    "disable", "remote-name", "compressed", "basic", "http1.1", "http2", "path-as-is", "retry-connrefused",
    "retry-all-errors",
)  # fmt: skip
_CHANGE_OUTPUT = ("output", "write-out", "include", "show-headers", "head", "remote-name")
_MEDIA_TYPES = {
    ".gif": "image/gif", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".png": "image/png", ".svg": "image/svg+xml",
    ".txt": "text/plain", ".htm": "text/html", ".html": "text/html", ".pdf": "application/pdf",
    ".xml": "application/xml",
}  # fmt: skip
"""Those that curl knows. Python's table depends on the host."""
_QUOTED = r'"(?:\\.|[^"\\])*"'
_FORM_FIELD = re.compile(
    rf"(?s)([^=]*)=([@<]?)({_QUOTED}|[^;]*)((?:;\s*(?:type=[^;]*(?:;\s*charset=[^;]*)?|filename=(?:{_QUOTED}|[^;]*)))*)"
)


def add_requests(words: list[str], stdin: str | None, place: str, source: Source) -> bool:
    """Add a request for each URL. Return whether curl would print the bodies of the replies and nothing else."""
    groups: list[list[tuple[str, str]]] = [[]]
    for option, value in _options(words, place):
        if option == "next":
            groups.append([])
        else:
            groups[-1].append((option, value))
    for options in groups:
        _Transfer(options, stdin, place, source).add()
    return not any(option in _CHANGE_OUTPUT for options in groups for option, _ in options)


def _options(words: list[str], place: str) -> Iterator[tuple[str, str]]:
    """Yield the long name and the value of each option."""
    words = list(words)
    while words:
        word = words.pop(0)
        if word == "--" or not word.startswith("-"):
            urls, words = (words, []) if word == "--" else ([word], words)
            yield from (("url", url) for url in urls)
            continue
        if word.startswith("--"):
            written, equals, value = word.partition("=")
            option, has_value = written[2:], bool(equals)
        else:
            written, value = word[:2], word[2:]
            option, has_value = _SHORT.get(word[1:2], ""), bool(value)
            if has_value and option in _SWITCHES:
                words.insert(0, f"-{value}")
                has_value = False
        if option in _WITH_VALUE and (has_value or words):
            yield option, value if has_value else words.pop(0)
        elif option in _WITH_VALUE:
            raise BadRecording(f"{place}: expected a value after {written}, found the end of the command")
        elif option in _SWITCHES and not has_value:
            yield option, ""
        else:
            found = word if option in _SWITCHES else written
            raise BadRecording(f"{place}: found curl's option {found}, which cannot be replayed; record a HAR file")


class _Transfer:
    """The options up to a `--next`. They apply to all of its URLs."""

    def __init__(self, options: list[tuple[str, str]], stdin: str | None, place: str, source: Source) -> None:
        self._options, self._given = options, dict(options)
        self._stdin, self._place, self._source = stdin, place, source

    def _values(self, *names: str) -> list[str]:
        return [value for option, value in self._options if option in names]

    def _file(self, name: str) -> str:
        if name not in ("-", "/dev/stdin"):
            return self._source.body_of(name, self._place)
        if self._stdin is None:
            raise BadRecording(f"{self._place}: expected a pipe or a here-document for curl to read, found none")
        return self._stdin

    def add(self) -> None:
        given, place, urls = self._given, self._place, self._values("url")
        if not urls:
            raise BadRecording(f"{place}: expected a URL in this curl command")
        method, content_type, body = self._content()
        query = [value[1:] if value.startswith("+") else self._encoded(value) for value in self._values("url-query")]
        if "get" in given and self._values(*_DATA):
            method, content_type, body, query = "GET", "", "", [body, *query]
        if "upload-file" in given and len(urls) + len(self._values("upload-file")) > 2:
            raise BadRecording(f"{place}: expected one URL and one file with -T, found more")
        method = given.get("request", "HEAD" if "head" in given else method).upper()
        headers = self._headers(content_type)
        for url in urls:
            request = Request(place, method, self._url(url, "&".join(filter(None, query))), headers, body)
            if "location" in given:
                request = replace(request, redirects="follow-with-method" if "request" in given else "follow")
            self._source.add(request)
        for name in self._values("output", "dump-header"):
            self._source.mark_written(name)

    def _url(self, url: str, query: str) -> str:
        if "globoff" not in self._given:
            if re.search(r"(?<!\\)(\{[^{}]*,[^{}]*\}|\[\w+-\w+(:\d+)?\])", VARIABLE.sub("", url)):
                raise unexpected(self._place, "a URL without a list or a range, or the option -g", url)
            url = re.sub(r"\\([][{}])", r"\1", url)
        if not re.match(r"(?:\w+://)?(?:[\w.:@%~!$*+=\[\]-]|{{[^{}]+}})*(?:[/?#]|$)", url) or not url.strip():
            raise unexpected(self._place, "a URL or an option", url)
        url = self._source.with_host(url, self._place).partition("#")[0]
        if self._given.get("upload-file", "-") != "-" and "?" not in url:
            name = quote(os.path.basename(self._given["upload-file"]), errors="surrogateescape")
            url += name if url.endswith("/") else "" if urlsplit(re.sub(r"[][]", "", url)).path else f"/{name}"
        return f"{url}{'&' if '?' in url else '?'}{query}" if query else url

    def _content(self) -> tuple[str, str, str]:
        """Return the method, the content type and the body that the options imply."""
        data, fields = self._values(*_DATA), self._values("form", "form-string")
        if sum(map(bool, (data, fields, self._values("upload-file")))) > 1:
            raise BadRecording(f"{self._place}: expected one of -d, -F and -T, found several")
        if fields:
            parts = [self._part(option, value) for option, value in self._options if option.startswith("form")]
            return "POST", f"multipart/form-data; boundary={BOUNDARY}", multipart(parts)
        if "upload-file" in self._given:
            return "PUT", "", self._file(self._given["upload-file"])
        body = ""
        for option, value in self._options:
            if option in _DATA:
                body += ("&" if body and option != "json" else "") + self._data(option, value)
        return ("POST", "application/json" if "json" in self._given else FORM, body) if data else ("GET", "", "")

    def _data(self, option: str, value: str) -> str:
        if option == "data-urlencode":
            return self._encoded(value)
        if option == "data-raw" or not value.startswith("@"):
            return value
        content = self._file(value[1:])
        return re.sub(r"[\r\n\x00]", "", content) if option in ("data", "data-ascii") else content

    def _encoded(self, value: str) -> str:
        if "=" in value:
            name, _, content = value.partition("=")
        elif "@" in value:
            name, _, file = value.partition("@")
            content = self._file(file)
        else:
            name, content = "", value
        return f"{name}={url_encoded(content)}" if name else url_encoded(content)

    def _part(self, option: str, value: str) -> Part:
        if option == "form-string" and "=" in value:
            name, _, content = value.partition("=")
            return Part(name, content)
        field = _FORM_FIELD.fullmatch(value)
        if field is None or re.match(r'[@<][^"]*,|\(', field[2] + field[3]):
            raise unexpected(self._place, "NAME=TEXT, NAME=@FILE or NAME=<FILE, with ;type= or ;filename=", value)
        name, sign, content = field[1], field[2], _unquoted(field[3])
        named = re.search(rf";\s*filename=({_QUOTED}|[^;]*)", field[4])
        typed = re.search(r";\s*type=([^;]*(?:;\s*charset=[^;]*)?)", field[4])
        filename = _unquoted(named[1]) if named else os.path.basename(content) if sign == "@" else None
        known = (_MEDIA_TYPES.get(os.path.splitext(text or "")[1].lower()) for text in (filename, sign and content))
        implied = next(filter(None, known), "application/octet-stream" if sign == "@" else "") if filename else ""
        return Part(name, self._file(content) if sign else content, filename, typed[1] if typed else implied)

    def _headers(self, content_type: str) -> tuple[tuple[str, str], ...]:
        given = self._given
        implied = {
            "Content-Type": content_type,
            "Accept": "application/json" if "json" in given else "",
            "Authorization": self._authorization(),
            "Cookie": self._cookies(),
            "User-Agent": given.get("user-agent", ""),
            "Referer": given.get("referer", "").removesuffix(";auto"),
        }
        headers, replaced = [], set()
        for value in self._values("header"):
            for line in filter(None, re.split(r"\r?\n", self._file(value[1:]))) if value[:1] == "@" else [value]:
                if not (header := re.fullmatch(r"(?s)\s*([^\s:;]+)\s*(?::(.*)|;\s*)", line)):
                    raise unexpected(self._place, "a header such as `Accept: text/html`", line)
                key, text = header[1], (header[2] or "").strip()
                replaced.add(key.lower())
                if key.lower() == "content-type" and text and BOUNDARY in content_type:
                    text = f"{text.partition(';')[0]}; boundary={BOUNDARY}"
                if text or header[2] is None:  # `Name:` removes a header, and `Name;` sends an empty one
                    headers.append((key, text))
        replaced.discard("cookie")
        return (*((key, value) for key, value in implied.items() if value and key.lower() not in replaced), *headers)

    def _authorization(self) -> str:
        if "oauth2-bearer" in self._given:
            return f"Bearer {self._given['oauth2-bearer']}"
        if (user := self._given.get("user")) is None:
            return ""
        if ":" not in user and not VARIABLE.search(user):
            raise unexpected(self._place, "USER:PASSWORD after -u", user)
        return basic(user, self._place)

    def _cookies(self) -> str:
        """All requests share one jar, which replaces the files that -c writes."""
        for name in self._values("cookie-jar"):
            self._source.mark_written(name)
        for value in self._values("cookie"):
            if value and "=" not in value and not self._source.is_written(value):
                raise unexpected(self._place, "NAME=VALUE after -b, or a file that -c writes in this recording", value)
        return "; ".join(value for value in self._values("cookie") if "=" in value)


def _unquoted(text: str) -> str:
    return re.sub(r'\\(["\\])', r"\1", text[1:-1]) if re.fullmatch(f"(?s){_QUOTED}", text) else text.strip()
