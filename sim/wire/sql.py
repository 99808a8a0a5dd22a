"""What the SQL protocols share: whether a statement writes, and whether a request commits.

A statement reads only if that is evident. A read that is taken for a write costs a few runs, but the opposite could
hide a commit.
"""

import re
from collections.abc import Iterator, Sequence

from sim.wire.message import Access, Request, as_text

_LITERAL_OR_COMMENT = re.compile(
    r"(?s)\b[eE]'(?:[^'\\]++|\\.|'')*+'|'[^']*'|\$([A-Za-z_]*)\$.*?\$\1\$|/\*(?!!).*?\*/|--[^\n]*"
)
_BEGIN = re.compile(r"(?i)(begin(?!\s+not\b)|start\s+transaction|xa\s+(start|begin))\b")
_COMMIT = re.compile(r"(?i)(commit|end|prepare\s+transaction|xa\s+(prepare|commit))\b")
_TWO_PHASE = re.compile(r"(?i)(commit|rollback)\s+prepared\b|xa\s+(commit|rollback)\b")
_ROLLBACK = re.compile(r"(?i)(rollback|abort)\b(?!.*\bto\b)")
_SESSION = re.compile(
    r"(?i)(show|reset|use|desc|describe|discard|deallocate|savepoint|release|rollback|listen|unlisten|fetch|close)\b"
)
_QUERY = re.compile(r"(?i)[(\s]*(select|set|with|values|table|explain|declare)\b")
_CHANGE = re.compile(
    r"""(?ix) \b ((insert|replace|merge) (\s+ignore)? \s+into | update | delete\s+from) \s+
    (?!set\b|of\b|skip\b|nowait\b|limit\b) [\w."`]+"""
)
_INTO = re.compile(r"(?i)\binto\b")
_CALL = re.compile(r'(\w+)["`]?\s*\(')
_HARMLESS_CALL = re.compile(
    r"""(?ix) select|from|join|lateral|on|using|where|having|by|and|or|not|in|exists|any|all|as|over|filter|values|union
    |distinct|case|when|then|else|cast|array|row|count|sum|min|max|avg|coalesce|nullif|ifnull|greatest|least|lower|upper
    |length|concat|substring|round|extract|now|version|database|unnest|row_number|varchar|numeric|set_config
    |(array|string|jsonb?)_agg | jsonb?_(build_\w+|object|array|extract) | to_(char|jsonb?|regclass|regtype|timestamp)
    |date_trunc | current_(schema|setting|database) | pg_get_\w+ | pg_\w+_is_visible | pg_\w*advisory\w+"""
)


class Session:
    """Follows the transactions of one connection. The requests drive it, because a client may send several at once."""

    def __init__(self) -> None:
        self.autocommits = True
        self._is_open = False
        self._changes: dict[str, None] = {}

    def on_status(self, *, in_transaction: bool) -> None:
        """Take over the server's view. Call this only when the server has answered all requests."""
        self._is_open = in_transaction
        if not in_transaction:
            self._changes.clear()

    def commits_implicitly(self, statement: str) -> bool:  # noqa: ARG002
        return False

    def request(self, name: str, text: str, sources: Sequence[str]) -> Request:
        """Return the request that executes `sources`, each of which may have several statements."""
        request = Request(name, text, Access.READ)
        for statement in _statements(sources):
            if self.commits_implicitly(statement) or _COMMIT.match(statement):
                self._commit(request)
            if _TWO_PHASE.match(statement):  # its writes may have come on another connection
                request.access = Access.WRITE
                request.commits = True
            elif _BEGIN.match(statement):
                self._is_open = True
            elif _ROLLBACK.match(statement):
                self.on_status(in_transaction=False)
            elif change := _change_of(statement):
                request.access = Access.WRITE
                if self.commits_implicitly(statement) or (self.autocommits and not self._is_open):
                    request.commits = True
                else:
                    self._changes[change] = None
        return request

    def end_of_data(self) -> Request:
        """COPY and LOAD DATA take effect only when the client has sent all their rows."""
        commits = self.autocommits and not self._is_open
        return Request("(end of data)", "(end of data)", Access.WRITE, commits=commits, expects_reply=False)

    def _commit(self, request: Request) -> None:
        if self._changes:
            request.access = Access.WRITE
            request.commits = True
            request.changes += tuple(self._changes)
        self.on_status(in_transaction=False)


def _statements(sources: Sequence[str]) -> Iterator[str]:
    for source in sources:
        for statement in _LITERAL_OR_COMMENT.sub(" ", source).split(";"):
            if words := statement.split():
                yield " ".join(words)


def _change_of(statement: str) -> str:
    """Return the name of what a statement writes, such as `INSERT INTO orders`, or "" if it writes nothing."""
    if _SESSION.match(statement) or _COMMIT.match(statement):
        return ""
    if change := _CHANGE.search(statement):
        return change[0].replace("`", "")
    if not _QUERY.match(statement) or _INTO.search(statement):
        return " ".join(re.findall(r"[\w.]+", statement)[:3])
    return next((f"{name}()" for name in _CALL.findall(statement) if not _HARMLESS_CALL.fullmatch(name)), "")


def literal_of(value: bytes | None) -> str:
    """Return a value as it would be written in a statement."""
    if value is None:
        return "NULL"
    text = as_text(value)
    return text if re.fullmatch(r"-?[\d.]+|<\d.*>", text) else f"'{text}'"
