"""The "did you mean" part of error messages."""

from collections.abc import Sequence
from difflib import get_close_matches

_LISTED_CHARACTERS_MAX = 300
_NEAREST_COUNT = 3


def did_you_mean(word: str, known: Sequence[str]) -> str:
    """Return a message suffix that suggests the closest known word, or lists all if none is close.

    A list that is too long to read is cut to the few nearest words. A word that lacks only its prefix, such as the
    layer of a check, is nearer than any other.
    """
    known = list(dict.fromkeys(map(str, known)))
    prefixed = [name for name in known if name.endswith(f"/{word}")]
    if prefixed:
        return f", did you mean {' or '.join(map(repr, prefixed[:_NEAREST_COUNT]))}?"
    matches = get_close_matches(word, known, 1, 0.5)
    if matches:
        return f", did you mean {matches[0]!r}?"
    listed = ", ".join(known)
    if len(listed) > _LISTED_CHARACTERS_MAX:
        return f"; the nearest of {len(known)} are {', '.join(get_close_matches(word, known, _NEAREST_COUNT, 0))}"
    return f"; there are {listed}" if known else ""
