"""Reads the variables of an `env_file`, as Docker Compose does. The host's own variables play no part."""

import os
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Sequence
from io import StringIO
from pathlib import Path

from sim.programs.placeholders import escaped

_BYTES_MAX = 1 << 20
_VARIABLE = re.compile(r"\$(?:\$|([A-Za-z_]\w*)|{(\w+)(?:(:?)([-+?])((?:{[^{}]*}|[^}])*))?})")


def find_env_file(name: str, folders: Sequence[str]) -> str:
    """Return the file's path in the first of the folders that contains it. Raise ValueError if no folder does."""
    for folder in folders:
        if os.path.isfile(path := os.path.join(folder, name)):
            return path
    raise ValueError(f"there is no file {name!r} beside the scenario")


def read_env_files(names: Sequence[str], folders: Sequence[str], *, has_addresses: bool) -> dict[str, str]:
    """Return the variables that the files define, as literal strings in which placeholders are not expanded.

    Raise ValueError, with the file name and line number, if a file is invalid.
    """
    variables: dict[str, str] = {}
    for name in names:
        _read(name, find_env_file(name, folders), variables)
    return {key: escaped(value, has_addresses=has_addresses) for key, value in variables.items()}


def _read(name: str, path: str, variables: dict[str, str]) -> None:
    from dotenv.parser import parse_stream

    for binding in parse_stream(StringIO(_text_of(name, path), newline=None)):
        source = binding.original.string
        line = binding.original.line + source[: len(source) - len(source.lstrip())].count("\n")
        if binding.error or (binding.key and binding.value is None) or "\0" in source:
            raise ValueError(f"{name}:{line}: expected NAME=value, found {source.strip()[:60]!r}")
        if binding.key and binding.value is not None:
            is_literal = source.partition("=")[2].lstrip().startswith("'")
            value = binding.value
            variables[binding.key] = value if is_literal else _expanded(value, variables, f"{name}:{line}")


def _expanded(text: str, variables: dict[str, str], place: str) -> str:
    """Replace `$$`, `$A`, `${A}`, and `${A-word}`, `${A+word}` and `${A?word}`, each also with a colon."""

    def substitute(match: re.Match[str]) -> str:
        if match[0] == "$$":
            return "$"
        key, (colon, operator, word) = match[1] or match[2], match.group(3, 4, 5)
        is_set = key in variables and not (colon and not variables[key])
        if operator == "+":
            return _expanded(word, variables, place) if is_set else ""
        if is_set:
            return variables[key]
        if operator == "-":
            return _expanded(word, variables, place)
        advice = "define it above, write `$$` for a dollar sign, or put the value in single quotes"
        raise ValueError(f"{place}: {match[0]} is not defined; {advice}")

    return _VARIABLE.sub(substitute, text)


def _text_of(name: str, path: str) -> str:
    try:
        if (size := os.path.getsize(path)) > _BYTES_MAX:
            raise ValueError(f"{name} has {size:,} bytes; expected at most {_BYTES_MAX:,}")
        data = Path(path).read_bytes()
    except OSError as error:
        raise ValueError(f"{name}: {error.strerror}") from None
    try:
        return data.decode("utf-16" if data[:2] in (BOM_UTF16_LE, BOM_UTF16_BE) else "utf-8-sig")
    except UnicodeDecodeError:
        return data.decode("cp1252", "replace")
