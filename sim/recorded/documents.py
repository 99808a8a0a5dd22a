"""Turns the body of a reply into rows, so that replies are compared in the same way as tables.

A JSON document is one row, with a column for each path. Each array becomes a table of its own, so its order does not
count. An HTML page has a row for each table row, list item and article, and one for each other text or link.
"""

import json
import re
from collections import defaultdict
from contextlib import suppress
from html.parser import HTMLParser
from typing import Final

from sim.recorded.files import Reply
from sim.stores.contents import Tables, as_cell

KEY_COLUMN: Final = "(key)"
"""The column with the key of a member, if an object has ids as its keys."""

_DEPTH_MAX = 20
_GENERATED_KEY = re.compile(r".*\d.*|[A-Za-z_-]{32,}")
_ROW_TAGS = ("tr", "li", "article", "option", "item", "entry")
_HIDDEN_TAGS = ("script", "style", "svg")
_VOID_TAGS = ("area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "track", "wbr")
_CLOSED_BY = {
    **dict.fromkeys(("td", "th"), ("td", "th")), **dict.fromkeys(("dd", "dt"), ("dd", "dt")),
    "tr": ("td", "th", "tr"), "li": ("li",), "p": ("p",), "option": ("option",),
}  # fmt: skip
"""For a start tag, the open elements whose end tags may be omitted before it."""
_ATTRIBUTES = {"a": ("href",), "img": ("src",), "form": ("action",), "input": ("value", "checked")}


def events_of(reply: Reply) -> list[str]:
    """Return the data of each server-sent event, or each JSON line. Other replies have none."""
    media_type = reply.header("content-type").lower()
    if media_type.startswith("text/event-stream"):
        events = (re.findall(r"(?m)^data: ?(.*?)\r?$", event) for event in re.split(r"\n\r?\n", reply.body))
        return ["\n".join(lines) for lines in events if lines]
    return reply.body.splitlines() if re.search("ndjson|jsonl", media_type) else []


def tables_of(reply: Reply) -> Tables:
    """Return the rows by path. The path of the document itself is empty."""
    if location := reply.header("location") if 300 <= reply.status < 400 else "":
        return {"": [{"location": location}]}
    if events := events_of(reply):
        return _from_json({"events": list(map(_json_or_text, events))})
    with suppress(ValueError, RecursionError):
        return _from_json(json.loads(reply.body))
    if re.match(r"\s*<[!?\w]", reply.body) or re.search("html|xml", reply.header("content-type")):
        page = _Page()
        with suppress(AssertionError):  # the parser's way to reject a marked section
            page.feed(reply.body)
            page.close()
            return {path: [row for row in rows if row] for path, rows in page.tables.items()}
    return {"": [{"line": as_cell(line)} for line in reply.body.splitlines()]}


def _json_or_text(text: str) -> object:
    with suppress(ValueError, RecursionError):
        return json.loads(text)
    return text


def _from_json(document: object) -> Tables:
    tables: Tables = defaultdict(list)

    def add_row(table: str, value: object, depth: int, key: str | None = None) -> None:
        row = {} if key is None else {KEY_COLUMN: as_cell(key)}
        add_cells(table, row, "", value, depth)
        tables[table].append(row)

    def add_cells(table: str, row: dict[str, str], column: str, value: object, depth: int) -> None:
        if depth == _DEPTH_MAX or not isinstance(value, dict | list):
            row[column or "value"] = as_cell(value)
            return
        inner = f"{table}{'.' if table and column else ''}{column}[]"
        if isinstance(value, list):
            tables.setdefault(inner, [])
            for item in value:
                add_row(inner, item, depth + 1)
            if table:  # it shows to which row the items belong
                row[f"{column}[]"] = str(len(value))
            return
        has_ids_as_keys = 2 * sum(bool(_GENERATED_KEY.fullmatch(key)) for key in value) > len(value)
        for key, member in value.items():
            if has_ids_as_keys:
                add_row(inner, member, depth + 1, key)
            else:
                add_cells(table, row, f"{column}{'.' if column else ''}{as_cell(key)}", member, depth + 1)

    add_row("", document, 0)
    return dict(tables)


class _Page(HTMLParser):
    """A path consists of the last tags, each with its first class or its name."""

    def __init__(self) -> None:
        super().__init__()
        self.tables: Tables = defaultdict(list)
        self._open: list[tuple[str, str, dict[str, str] | None]] = []  # each tag, its label and its row

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        while self._open and self._open[-1][0] in _CLOSED_BY.get(tag, ()):
            self._open.pop()
        given = {name: value or "" for name, value in attrs}
        qualifier = next(iter((given.get("name") or given.get("class", "")).split()), "")
        is_row = tag in _ROW_TAGS
        label = f"{tag}.{qualifier}" if qualifier and not (is_row or re.search(r"\d", qualifier)) else tag
        row: dict[str, str] | None = {} if is_row else None
        self._open.append((tag, label, row))
        if row is not None:
            self.tables[self._path(0)].append(row)
        for name in _ATTRIBUTES.get(tag, ()):
            if name in given:
                self._add(f"@{name}", given[name])
        if tag in _VOID_TAGS:
            self._open.pop()

    def handle_endtag(self, tag: str) -> None:
        if positions := [position for position, (name, _, _) in enumerate(self._open) if name == tag]:
            del self._open[positions[-1] :]

    def handle_data(self, data: str) -> None:
        if data.strip() and not any(tag in _HIDDEN_TAGS for tag, _, _ in self._open):
            self._add("", " ".join(data.split()))

    def _path(self, start: int) -> str:
        return "/".join(label for _, label, _ in self._open[start:][-4:])

    def _add(self, suffix: str, text: str) -> None:
        rows = [(position, row) for position, (_, _, row) in enumerate(self._open) if row is not None]
        if not rows:
            self.tables[self._path(0) + suffix].append({"text": as_cell(text)})
            return
        position, row = rows[-1]
        column = (self._path(position + 1) or "text") + suffix
        repetitions = sum(name.partition("#")[0] == column for name in row)
        row[f"{column}#{repetitions + 1}" if repetitions else column] = as_cell(text)
