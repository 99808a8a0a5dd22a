"""Removes ids from names, so that the same step, file or key has the same name in every run."""

import re

_ID = re.compile(r"[A-Za-z0-9]*\d[A-Za-z0-9]*(?:[-.][A-Za-z0-9]*\d[A-Za-z0-9]*)*")
_UUID = re.compile(r"[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")


def without_ids(text: str) -> str:
    """Replace each word that contains a digit with `*`."""
    return _ID.sub("*", _UUID.sub("0", text))


def path_pattern(target: str) -> str:
    """Return the path of a URL without its query, and with `*` for each id."""
    parts = target.partition("?")[0].split("/")
    return "/".join(part if re.fullmatch(r"v\d+|\D*", part) else "*" for part in parts)
