"""Decides whether a reply acknowledges its request, by comparing it with the replies of fault-free runs.

The status is not enough, because some services report an error in the body or the redirect of a successful reply.
"""

import re
from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from sim.recorded.documents import events_of
from sim.recorded.files import Reply
from sim.recorded.session import json_of
from sim.wire.names import path_pattern, without_ids

Shape = frozenset[str]

_SIGN_OF_ERROR = "error: "
_ERROR = re.compile(r"(?i)error|fail|exception|unavailable|timed?[ _]?out|try again")
_STATE_KEY = re.compile(r"(?i)status|state|result|code")
_DEPTH_MAX = 3


def shape_of(reply: Reply) -> Shape:
    """Return the features of a reply that can tell success from failure."""
    location = reply.header("location")
    features = [f"status {reply.status}", f"location {path_pattern(urlsplit(location).path)}"]
    if events := events_of(reply):  # a stream that ends with its connection has no other sign of being complete
        features += [f"last event {without_ids(events[-1])}", "open" if reply.is_open else f"{len(events)} events"]
    if (document := json_of(reply)) is not None:
        return frozenset((*features, *_features_of(document, "", _DEPTH_MAX)))
    words = {word.lower() for word in _ERROR.findall(f"{location} {reply.body}")}
    return frozenset((*features, *(_SIGN_OF_ERROR + word for word in words)))


def is_success(shape: Shape, usual: Sequence[Shape]) -> bool:
    """Whether a reply has every feature that the `usual` ones share, and no new sign of an error."""
    return shape >= usual[0].intersection(*usual) and not shows_error(shape, usual)


def shows_error(shape: Shape, usual: Sequence[Shape]) -> bool:
    return any(feature.startswith(_SIGN_OF_ERROR) for feature in shape.difference(*usual))


def _features_of(value: object, path: str, depth: int) -> Iterator[str]:
    key = path.rpartition(".")[2]
    if value and (_ERROR.search(key) or (isinstance(value, str) and _ERROR.search(value))):
        yield _SIGN_OF_ERROR + path
    if isinstance(value, bool) or (isinstance(value, str | int) and _STATE_KEY.fullmatch(key)):
        yield f"{path}={value}"
    elif value is not None:
        yield path
    if isinstance(value, dict) and depth:
        for name, member in value.items():
            if not re.search(r"\d", name):  # a key that is an id differs after a retry
                yield from _features_of(member, f"{path}.{name}", depth - 1)
