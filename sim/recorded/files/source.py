"""What the readers of all formats share: the files that they read, and the requests that they have found."""

import base64
import os
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import quote_plus, unquote, urlsplit

from sim.recorded.files.messages import VARIABLE, BadRecording, Request

BYTES_MAX: Final = 100 << 20
BOUNDARY: Final = "seedstorm-form-boundary"
FORM: Final = "application/x-www-form-urlencoded"
TOKEN: Final = r"[A-Za-z0-9!#$%&'*+.^_`|~-]+"
"""The name of a method or a header (RFC 9110, section 5.6.2)."""


def unexpected(place: str, expected: str, found: str) -> BadRecording:
    return BadRecording(f"{place}: expected {expected}, found {found[:60]!r}")


@dataclass
class Source:
    """A recording while it is being read."""

    name: str
    folder: Path
    requests: list[Request] = field(default_factory=list)
    included: list[str] = field(default_factory=list)
    _written: set[str] = field(default_factory=set)
    _remarks: dict[str, list[str]] = field(default_factory=dict)

    def remark(self, text: str, place: str = "") -> None:
        """Tell the user about something that is not replayed."""
        places = self._remarks.setdefault(text, [])
        if place and place not in places:
            places.append(place)

    @property
    def notes(self) -> list[str]:
        def subject(places: list[str]) -> str:
            return f"{places[0]} and {len(places) - 1} more" if len(places) > 1 else [*places, self.name][0]

        return [f"{subject(places)}: {text}" for text, places in self._remarks.items()]

    def mark_written(self, name: str) -> None:
        """The original tool would save a reply in this file, so what it holds now is out of date."""
        self._written.add(os.path.normpath(name))

    def is_written(self, name: str) -> bool:
        return os.path.normpath(name) in self._written

    def text_of(self, name: str, place: str) -> str:
        return read_text(self._include(name, place), place)

    def body_of(self, name: str, place: str) -> str:
        """Return the exact bytes of a file, with surrogates for those that are not UTF-8."""
        return _read_bytes(self._include(name, place), place).decode(errors="surrogateescape")

    def _include(self, name: str, place: str) -> Path:
        if self.is_written(name):
            raise BadRecording(f"{place}: found {name}, which an earlier request writes; expected a variable instead")
        self.included.append(str(self.folder / name))
        return self.folder / name

    def with_host(self, url: str, place: str) -> str:
        """Complete a URL. An undefined variable at its start stands for the workload's system."""
        if (start := re.match(r"(?:https?://)?{{([^{}]+)}}(?=/)", url)) and not self._is_from_reply(start[1].strip()):
            self.remark(f"{start[1]} is not defined, so it stands for the workload's system, without a path", place)
            return url[start.end() :]
        return url if re.match(r"[A-Za-z][\w+.-]*://|/|{{", url) else f"http://{url}"

    def _is_from_reply(self, variable: str) -> bool:
        return ".response." in variable or any(variable in dict(request.captures) for request in self.requests)

    def add(self, request: Request) -> None:
        """Check the request, turn a login in its URL into a header, and join headers of the same name."""
        place, url = request.place, request.url
        try:
            parts = urlsplit(VARIABLE.sub("1", url))
            _ = parts.port
        except ValueError as error:
            raise BadRecording(f"{place}: expected a URL, found {url[:60]!r}: {error}") from None
        if parts.scheme not in ("", "http", "https") or re.search(r"[\x00-\x1f]", url):
            raise unexpected(place, "a URL of HTTP", url)
        if not re.fullmatch(TOKEN, request.method):
            raise unexpected(place, "a method such as POST", request.method)
        headers: dict[str, tuple[str, str]] = {}
        for key, value in request.headers:
            if not re.fullmatch(TOKEN, key) or re.search(r"[\r\n\x00]", value):
                raise unexpected(place, "a header of one line, such as `Accept: text/html`", f"{key}: {value}")
            earlier, separator = headers.get(key.lower()), "; " if key.lower() == "cookie" else ", "
            is_new = earlier is None or earlier[1] == value
            headers[key.lower()] = key, value if earlier is None or is_new else earlier[1] + separator + value
        if login := re.match(r"(\w+://)([^/?#:]*):?([^/?#]*)@", url):
            url = login[1] + url[login.end() :]
            headers.setdefault("authorization", ("Authorization", basic(unquote(f"{login[2]}:{login[3]}"), place)))
        self.requests.append(replace(request, url=url, headers=tuple(headers.values())))


def _read_bytes(path: Path, place: str) -> bytes:
    try:
        if (size := path.stat().st_size) > BYTES_MAX:
            raise BadRecording(f"{place}: expected at most {BYTES_MAX >> 20} MiB, found {size:,} bytes")
        if not path.is_file():
            raise BadRecording(f"{place}: cannot read {path.name}: it is not a regular file")
        return path.read_bytes()
    except OSError as error:
        raise BadRecording(f"{place}: cannot read {path.name}: {error.strerror}") from None
    except ValueError:
        raise unexpected(place, "the name of a file", path.name) from None


def read_text(path: Path, place: str) -> str:
    data = _read_bytes(path, place)
    try:
        text = data.decode("utf-16" if data[:2] in (BOM_UTF16_LE, BOM_UTF16_BE) else "utf-8-sig")
    except UnicodeDecodeError:
        text = data.decode("cp1252", "replace")
    return re.sub(r"\r\n?", "\n", text)


def header_of(headers: Iterable[tuple[str, str]], name: str) -> str:
    return next((value for key, value in headers if key.lower() == name), "")


def base64_of(text: str, place: str) -> str:
    if variable := VARIABLE.search(text):
        raise BadRecording(f"{place}: expected a value for {variable[1]} in the file, because it is encoded in Base64")
    return base64.b64encode(text.encode(errors="surrogateescape")).decode()


def basic(credentials: str, place: str) -> str:
    return f"Basic {base64_of(credentials, place)}"


def url_encoded(text: str, safe: str = "") -> str:
    """Encode all but the variables."""
    pieces = re.split(r"({{[^{}]+}})", text)
    pieces[::2] = [quote_plus(piece, safe, errors="surrogateescape") for piece in pieces[::2]]
    return "".join(pieces)


class Part(NamedTuple):
    """A field of a multipart form."""

    name: str
    content: str
    filename: str | None = None
    content_type: str = ""


def multipart(parts: Iterable[Part], boundary: str = BOUNDARY) -> str:
    """Return a body of the type multipart/form-data (RFC 7578)."""
    escapes, lines = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A"}), []
    for part in parts:
        filename = "" if part.filename is None else f'; filename="{part.filename.translate(escapes)}"'
        lines += [f"--{boundary}", f'Content-Disposition: form-data; name="{part.name.translate(escapes)}"{filename}']
        if part.content_type:
            lines.append(f"Content-Type: {part.content_type}")
        lines += ["", part.content]
    return "\r\n".join((*lines, f"--{boundary}--", ""))
