"""Reads the `.http` files of Visual Studio Code's REST Client and of JetBrains' HTTP client."""

import json
import re
from dataclasses import replace
from typing import NamedTuple

from sim.recorded.files.http_variables import Variables
from sim.recorded.files.messages import BadRecording, Request
from sim.recorded.files.script import read_script
from sim.recorded.files.source import FORM, TOKEN, Source, basic, header_of, unexpected, url_encoded

_METHOD = (
    "GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|TRACE|QUERY|LOCK|UNLOCK|PROPFIND|PROPPATCH|COPY|MOVE|MKCOL|MKCALENDAR"
    "|REPORT|ACL|SEARCH|GRAPHQL"
)
_REQUEST_LINE = re.compile(rf"(?i)({_METHOD})\s+(\S.*)|((?:https?://|/|{{{{|localhost\b).*)")
_ANOTHER_REQUEST = re.compile(rf"({_METHOD})\s+(https?://|/|{{{{)\S*( HTTP/\S+)?\s*")
_DEFINITION = re.compile(r"\s*@([^\s=]+)\s*=\s*(.*?)\s*")
_COMMENT = re.compile(r"\s*(#|//)")
_INCLUDE = re.compile(r"<(?:(@)([\w-]*))?\s+(\S.*?)\s*")
_AFTER_BODY = re.compile(r"\s*(>\s*{%|>\s+\S+\.[cm]?[jt]s\s*$|>>!?\s+\S+\s*$|<>\s+\S+\s*$)")
_SET = re.compile(r"""client\.global\.set\(\s*(["'])(.+?)\1\s*,\s*(.*?)\s*\)\s*(?:;|$|(?=}))""", re.M)
_FIELD = re.compile(r"""response\.body((?:\.[\w$]+|\[\d+\]|\[["'][^"'.]+["']\])+)""")
_HEADER = re.compile(r"""response\.headers\.valueOf\(\s*["']([\w-]+)["']\s*\)""")


class _Line(NamedTuple):
    number: int
    text: str


def read_http(text: str, source: Source) -> None:
    blocks: list[list[_Line]] = [[]]
    for number, line in enumerate(text.split("\n"), 1):
        if line.lstrip().startswith("###"):
            blocks.append([])
        else:
            blocks[-1].append(_Line(number, line))
    parts = [_split(lines) for lines in blocks]
    around = (line.text for before, _, after in parts for line in (*before, *after))
    definitions = [(match[1], match[2]) for match in map(_DEFINITION.fullmatch, around) if match]
    reader = _Reader(source, Variables(source, definitions))
    for before, lines, after in parts:
        label = reader.read_settings(before)
        if lines:
            has_no_redirect = any(re.match(r"\s*(#|//)\s*@no-redirect\b", line.text) for line in before)
            reader.read_request(lines, label, follows_redirects=not has_no_redirect)
        reader.read_settings(after)


def _split(lines: list[_Line]) -> tuple[list[_Line], list[_Line], list[_Line]]:
    """Separate a request from the comments and definitions before and after it."""
    own = [
        index
        for index, (_, text) in enumerate(lines)
        if text.strip() and not _COMMENT.match(text) and not _DEFINITION.fullmatch(text)
    ]
    return (lines[: own[0]], lines[own[0] : own[-1] + 1], lines[own[-1] + 1 :]) if own else (lines, [], [])


class _Reader:
    def __init__(self, source: Source, variables: Variables) -> None:
        self._source, self._variables = source, variables

    def _place(self, line: _Line) -> str:
        return f"{self._source.name}:{line.number}"

    def _expanded(self, line: _Line) -> str:
        return self._variables.expanded(line.text, self._place(line))

    def read_settings(self, lines: list[_Line]) -> str:
        """Return the name that the lines give to the request."""
        label = ""
        for line in lines:
            place = self._place(line)
            if definition := _DEFINITION.fullmatch(line.text):
                self._variables.define(definition[1], definition[2])
            elif setting := re.match(r"\s*(?:#|//)\s*@([\w-]+)[\s=]*(\S*)", line.text):
                if setting[1] == "name":
                    label = setting[2]
                elif setting[1] == "prompt" and self._variables.value_of(setting[2], place) is None:
                    raise unexpected(place, f"`@{setting[2]} = VALUE`, since nobody can be asked", line.text)
                elif setting[1] in ("no-cookie-jar", "import", "ref", "forceRef", "loop", "disabled"):
                    self._source.remark(f"@{setting[1]} has no effect", place)
        return label

    def read_request(self, lines: list[_Line], label: str, *, follows_redirects: bool) -> None:
        source, place = self._source, self._place(lines[0])
        if re.match(r"\s*curl\s", lines[0].text):
            read_script("\n".join(map(self._expanded, lines)), source, lines[0].number)
            if label and source.requests:
                source.requests[-1] = replace(source.requests[-1], label=label)
            return
        end = next((index for index, line in enumerate(lines) if index and _AFTER_BODY.match(line.text)), len(lines))
        lines, handlers = lines[:end], lines[end:]
        blank = next((index for index, line in enumerate(lines) if not line.text.strip()), end)
        method, url, headers = self._head(lines[:blank])
        is_graphql = method == "GRAPHQL" or header_of(headers, "x-request-type").lower() == "graphql"
        body = self._body(lines[blank:], header_of(headers, "content-type").lower())
        if is_graphql:
            headers = [(key, value) for key, value in headers if key.lower() not in ("x-request-type", "content-type")]
            method, headers, body = "POST", [*headers, ("Content-Type", "application/json")], _graphql(body)
        url = source.with_host(url, place)
        request = Request(place, method, url, tuple(headers), body, label, self._captures(handlers))
        source.add(replace(request, redirects="follow") if follows_redirects else request)

    def _head(self, lines: list[_Line]) -> tuple[str, str, list[tuple[str, str]]]:
        first = self._expanded(lines[0]).strip()
        start = _REQUEST_LINE.fullmatch(first)
        if start is None and lines[0].text.lstrip().startswith("{{"):
            start = _REQUEST_LINE.fullmatch(f"GET {first}")
        if start is None:
            hint = ", and `@name = VALUE` in place of a pre-request script" if first.startswith("<") else ""
            raise unexpected(self._place(lines[0]), f"a request such as `POST http://localhost/orders`{hint}", first)
        url, headers = start[2] or start[3], list[tuple[str, str]]()
        for line in lines[1:]:
            if _COMMENT.match(line.text):
                continue
            if not (text := self._expanded(line).strip()):
                continue
            if not headers and (text[0] in "?&/" or (line.text[0].isspace() and url.endswith(("?", "&")))):
                url = re.sub(r"\s+HTTP/[\d.]+$", "", url) + text
            elif header := re.fullmatch(rf"({TOKEN})\s*:\s*(.*)", text):
                is_login = header[1].lower() == "authorization"
                headers.append((header[1], _authorization(header[2], self._place(line)) if is_login else header[2]))
            else:
                raise unexpected(self._place(line), "a header, or an empty line before the body", text)
        url = re.sub(r"\s+HTTP/[\d.]+( \(Prior Knowledge\))?$", "", url)
        return (start[1] or "GET").upper(), url, headers

    def _body(self, lines: list[_Line], content_type: str) -> str:
        is_multipart, is_form = content_type.startswith("multipart/"), content_type.startswith(FORM)
        while lines and (not lines[-1].text.strip() or _COMMENT.match(lines[-1].text)):
            lines = lines[:-1]
        if is_form or "json" in content_type:
            lines = [line for line in lines if not _COMMENT.match(line.text)]
        pieces: list[str] = []
        for line in lines:
            if _ANOTHER_REQUEST.fullmatch(line.text) and not content_type.startswith(("multipart/", "text/")):
                raise unexpected(self._place(line), "a line of ### before the next request", line.text)
            if included := _INCLUDE.fullmatch(line.text):
                pieces.append(self._included(included, self._place(line)))
            elif is_form:
                text = self._expanded(line._replace(text=re.sub(r"\s*([=&])\s*", r"\1", line.text.strip())))
                pieces.append(url_encoded(text, safe="%&=+@:/,;?!$'()*[]"))
            elif pieces or line.text.strip():
                pieces.append(self._expanded(line))
        if is_multipart and len(pieces) > 1:
            return "\r\n".join((*pieces, ""))
        return ("" if is_form else "\n").join(pieces) + ("\n" if "ndjson" in content_type else "")

    def _included(self, included: re.Match[str], place: str) -> str:
        """`< FILE` is sent as it is. `<@ FILE` and `<@ENCODING FILE` may contain variables."""
        content = self._source.body_of(self._variables.expanded(included[3], place), place)
        if included[2]:
            try:
                content = content.encode(errors="surrogateescape").decode(included[2])
            except (LookupError, ValueError):
                raise unexpected(place, f"the encoding of {included[3]}", included[2]) from None
        is_text = not re.search("[\x00\udc80-\udcff]", content)
        return self._variables.expanded(content, place) if included[1] or is_text else content

    def _captures(self, lines: list[_Line]) -> tuple[tuple[str, str], ...]:
        """Read what follows the body: response handlers, and files for the response, which change no request."""
        captures: list[tuple[str, str]] = []
        remaining = iter(lines)
        for line in remaining:
            text, place = line.text.strip(), self._place(line)
            if re.match(r">\s*{%", text):
                while not text.rstrip().endswith("%}"):
                    if (following := next(remaining, None)) is None:
                        raise BadRecording(f"{place}: expected %}} at the end of this handler, found none")
                    text += f"\n{following.text}"
                captures += self._handler(text.partition("{%")[2].rstrip()[:-2], place)
            elif text.startswith(">>"):
                self._source.mark_written(text.lstrip(">! \t"))
            elif text.startswith(">"):
                captures += self._handler(self._source.text_of(text[1:].strip(), place), place)
            elif text and not text.startswith("<>") and not _COMMENT.match(text):
                raise unexpected(place, "a line of ### after the response handler", text)
        return tuple(captures)

    def _handler(self, script: str, place: str) -> list[tuple[str, str]]:
        """No JavaScript runs. Only the variables that it sets can change later requests."""
        script, captures = re.sub(r"(?m)/\*(?s:.*?)\*/|(^|\s)//.*", "", script), []
        for _, name, value in _SET.findall(script):
            if field := _FIELD.fullmatch(value):
                captures.append((name, re.sub(r"""\[["']|["']\]""", ".", field[1]).replace("..", ".").strip(".")))
            elif header := _HEADER.fullmatch(value):
                captures.append((name, f"header:{header[1].lower()}"))
            else:
                raise unexpected(place, f"response.body.FIELD or response.headers.valueOf(NAME) for {name}", value)
            self._variables.capture(name)
        rest = _SET.sub("", script)
        if other := re.search(r"client\.global\.(?!get\b|isEmpty\b).*|^\s*import\b.*", rest, re.M):
            raise unexpected(place, 'client.global.set("NAME", response.body.FIELD)', other[0].strip())
        if rest.strip(" \t\n;"):
            self._source.remark("the handler's variables are set, but the rest of it does not run", place)
        return [(name, path.replace(".[", "[")) for name, path in captures]


def _authorization(value: str, place: str) -> str:
    """Both editors accept `Basic USER PASSWORD` and `Basic USER:PASSWORD`, and compute some other schemes."""
    if re.fullmatch(r"(?i)(digest|ntlm|negotiate|spnego|aws|cognito)\s+[^\s=]+\s+\S.*", value):
        raise unexpected(place, "Basic, or a header that needs no computation", value.split()[0])
    plain = re.fullmatch(r"(?i)basic\s+([^\s:]+)(?:\s*:|\s+)(.*)", re.sub(r"{{\s*(.*?)\s*}}", r"{{\1}}", value))
    return basic(f"{plain[1]}:{plain[2]}", place) if plain else value


def _graphql(body: str) -> str:
    """The variables are a JSON object that follows the query."""
    query, *variables = re.split(r'\n\s*(?={\s*["}])', body, maxsplit=1)
    return f'{{"query": {json.dumps(query.strip())}, "variables": {variables[0] if variables else "{}"}}}'
