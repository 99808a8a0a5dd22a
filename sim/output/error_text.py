"""Finds the errors in a program's output, and reduces a message to the part that is the same in every run."""

import re
from collections.abc import Sequence

_QUOTED = re.compile(r"'(?:[^'\\]|\\.)*'|\"(?:[^\"\\]|\\.)*\"")
_TIME = re.compile(r"\b\d+(?:\.\d+)?(?:ns|us|ms|s)\b")
_DIGEST = re.compile(r"\b(?=[0-9a-f]*\d)[0-9a-f]{6,}\b|\b(?:None|nothing)\b")
_NUMBER = re.compile(r"\b\d[\d,]*(?:\.\d+)?\b")
_REPEATED_PLACEHOLDER = re.compile(r"\b(NODE|VALUE|N)(?:(?:, | and )\1\b)+")
_TERMINAL_CODE = re.compile(r"\x1b(\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(\x07|\x1b\\)|[(@-Z\\-_][AB0]?)")
_EXCEPTION = re.compile(r"^(panic|fatal error):|panicked at|(\w(Error|Exception)|^Error)\b")
_COMPLAINT = re.compile(r"\b(ERROR|FATAL|PANIC|[Ee]rror|[Ff]atal|[Bb]ad|[Cc]annot|[Cc]an't|denied|not found|No such)\b")
_STACK_FRAME = re.compile(r"(at|File|raise|except|from|import) ")
_TIMESTAMP = re.compile(r"(\b[A-Z][a-z]{2} )?(\b\d{1,2}[ /][A-Z][a-z]{2}[ /]\d{4}|\b[A-Z][a-z]{2} +\d{1,2}(?= \d\d:))")
_CODE_OR_VALUE = re.compile(
    r"(?P<code>(?i:\b(status|error|errno|code|signal|http)[ :=]+)\d{1,3}\b)"
    r"|\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b(?!(?<![\w.-])[A-Z]\w*(Error|Exception)\b)[A-Za-z_]*\d\w*"
)
_ADJACENT_VALUES = re.compile(r"\bN([-+ .,:/]+N\b)+")
_GIST_CHARACTERS_MAX = 200


def with_placeholders(detail: str, nodes: Sequence[str]) -> str:
    """Replace the parts that vary between runs, as in ``NODE at TIME had voted for NODE in term N``."""
    text = _QUOTED.sub("VALUE", detail)
    if nodes:
        longest_first = sorted(nodes, key=len, reverse=True)
        names = "|".join(re.escape(name) for name in longest_first)
        text = re.sub(rf"(?<![\w/.-])(?:{names})(?![\w/-])", "NODE", text)
    text = _TIME.sub("TIME", text)
    text = _DIGEST.sub("VALUE", text)
    text = _NUMBER.sub("N", text)
    return _REPEATED_PLACEHOLDER.sub(r"\1", text)


def without_colours(text: str) -> str:
    """Remove the escape sequences with which a program controls a terminal."""
    return _TERMINAL_CODE.sub("", text) if "\x1b" in text else text


def error_indexes(lines: Sequence[str]) -> list[int]:
    """Return the positions of the lines that name an exception, or if there are none, any other error."""
    candidates = [index for index, line in enumerate(lines) if not _STACK_FRAME.match(line)]
    exceptions = [index for index in candidates if _EXCEPTION.search(lines[index])]
    return exceptions or [index for index in candidates if _COMPLAINT.search(lines[index])]


def last_error(output: Sequence[str]) -> str:
    """Return the last line that names an error, or else the last line."""
    lines = list(filter(None, (without_colours(line).strip() for line in output)))
    if not lines:
        return ""
    index = (error_indexes(lines) or [len(lines) - 1])[-1]
    if lines[index].isidentifier():  # a bare `AssertionError` says less than the line of source before it
        source = next((line for line in reversed(lines[:index]) if re.search(r"\w", line)), "")
        return f"{lines[index]} after {source}" if source and _EXCEPTION.search(lines[index]) else lines[index]
    return lines[index]


def error_gist(message: str) -> str:
    """Replace each word that has a digit with N: times, ids and line numbers. Status and error codes stay."""
    text = _TIMESTAMP.sub("0", " ".join(without_colours(message).split()))
    text = _CODE_OR_VALUE.sub(lambda found: found["code"] or "N", text)
    return _ADJACENT_VALUES.sub("N", text)[:_GIST_CHARACTERS_MAX].strip()
