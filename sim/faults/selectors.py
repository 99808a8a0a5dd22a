"""Selectors, with which a scenario chooses the target nodes of a fault. They are resolved when the fault fires.

    n1, n*, kv/*          nodes by name or glob
    leader, followers     by role, as the model currently reports it; role:x selects any other role x
    all, servers, clients all such nodes; random selectors never choose clients
    random:2, random:40%  this number or fraction of the servers, rounded up
    minority, majority    a random largest minority, or smallest majority, of the servers
    zone:x                the nodes of a zone
    others                the servers that the same fault has not selected yet
    kv/leader, kv/random:2, kv/minority, ...   any of these within the system kv

A selector may be a list of these, which are then called its members. It selects their union, in order.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from difflib import get_close_matches
from fnmatch import fnmatchcase
from typing import Annotated

from pydantic import PlainSerializer, PlainValidator, WithJsonSchema

from sim.world.streams import Stream  # a seeded random number generator

KEYWORDS = ("leader", "followers", "others", "minority", "majority", "all", "servers", "clients")
_PREFIXES = ("random:", "role:", "zone:")
_RANDOM = re.compile(r"random:([0-9]+)(%?)$")
_NAME = re.compile(r"[A-Za-z0-9_*?\[\]./-]+$")


def parse_selector(value: object) -> tuple[str, ...]:
    """Parse a selector into a tuple of its members. Raise ValueError with a suggestion if it is malformed."""
    if isinstance(value, (list, tuple)):
        members = [member for item in value for member in parse_selector(item)]
        if not members:
            raise ValueError("expected at least one node, found an empty list")
        return tuple(members)
    if not isinstance(value, str) or not value:
        raise ValueError(f"expected a node, a word such as 'leader', or a list of these, found {value!r}")
    _validate_member(value)
    return (value,)


def split_scope(member: str) -> tuple[str, str]:
    """Split ``kv/leader`` into system and keyword. The system is empty for unscoped keywords and for node names."""
    system, slash, word = member.partition("/")
    is_scoped = bool(slash) and ":" not in system and (word in KEYWORDS or word.startswith(_PREFIXES))
    return (system, word) if is_scoped else ("", member)


def _validate_member(member: str) -> None:
    _, value = split_scope(member)
    if value.startswith("random:"):
        match = _RANDOM.match(value)
        if match is None or int(match[1]) == 0 or (match[2] and int(match[1]) > 100):
            raise ValueError(f"{value!r}: expected 'random:2' or 'random:40%'")
    elif ":" in value and not value.startswith(_PREFIXES):
        word = value.partition(":")[0] + ":"
        near = get_close_matches(word, _PREFIXES, 1)
        hint = f", did you mean '{near[0]}'?" if near else f"; there are {', '.join(_PREFIXES)}"
        raise ValueError(f"no selector {word!r}{hint}")
    elif ":" not in value and not _NAME.match(value):
        raise ValueError(f"{value!r} is neither a node name nor a selector")


Selector = Annotated[
    tuple[str, ...],
    PlainValidator(parse_selector),
    PlainSerializer(lambda members: members[0] if len(members) == 1 else list(members)),
    WithJsonSchema(
        {
            "anyOf": [
                {"type": "string", "examples": ["leader", "n1", "random:2", "zone:eu"]},
                {"type": "array", "items": {"type": "string"}, "minItems": 1},
            ]
        }
    ),
]
"""The members of a selector, in order."""


@dataclass(frozen=True)
class Roster:
    """The nodes of a run, their zones, and a function that returns the current holders of a role.

    A system is one deployment of a model. If a run has several systems, each node name starts with its system's name,
    as in ``kv/n1``. If the roster covers only one system, `system` holds that system's name.
    """

    servers: tuple[str, ...]
    clients: tuple[str, ...] = ()
    zones: dict[str, str] = field(default_factory=dict)
    role: Callable[[str], tuple[str, ...]] = lambda _: ()
    system: str = ""

    def within(self, system: str) -> "Roster":
        """Return the roster of one system."""
        if system == self.system:
            return self

        def in_system(names: Sequence[str]) -> tuple[str, ...]:
            return tuple(name for name in names if name.startswith(f"{system}/"))

        return Roster(
            in_system(self.servers),
            in_system(self.clients),
            self.zones,
            lambda role: in_system(self.role(role)),
            system,
        )


def resolve(
    selector: Sequence[str],
    roster: Roster,
    stream: Stream,
    *,
    among: Sequence[str] | None = None,
    taken: Sequence[str] = (),
) -> tuple[str, ...]:
    """Return the distinct nodes that a selector matches now, in order, except those in `taken`.

    Random selectors draw from the nodes in `among`, by default from all servers. Other selectors ignore `among`.
    """
    nodes: list[str] = []
    for member in selector:
        excluded = {*nodes, *taken}
        unchosen = [name for name in roster.servers if name not in excluded]
        drawable = unchosen if among is None else [name for name in unchosen if name in among]
        nodes += [name for name in _resolve_member(member, roster, stream, unchosen, drawable) if name not in excluded]
    return tuple(dict.fromkeys(nodes))


def _resolve_member(
    member: str, roster: Roster, stream: Stream, unchosen: list[str], drawable: list[str]
) -> Sequence[str]:
    system, word = split_scope(member)
    if system:
        part = roster.within(system)
        in_system = set(part.servers)
        return _resolve_member(
            word,
            part,
            stream,
            [server for server in unchosen if server in in_system],
            [server for server in drawable if server in in_system],
        )
    total = len(roster.servers)

    def draw(count: int) -> list[str]:
        """Draw `count` servers.

        Shuffle all servers first, then filter. An unavailable server then does not change the order of the rest.
        """
        eligible = set(drawable)
        return [name for name in stream.shuffled(roster.servers) if name in eligible][:count]

    if member.startswith("random:"):
        return draw(_count(member, total))
    if member.startswith("role:"):
        return roster.role(member.removeprefix("role:"))
    if member.startswith("zone:"):
        zone = member.removeprefix("zone:")
        return [name for name in (*roster.servers, *roster.clients) if roster.zones.get(name) == zone]
    if member == "leader":
        return roster.role("leader")
    if member == "followers":
        leaders = roster.role("leader")
        return [name for name in roster.servers if name not in leaders]
    if member in ("minority", "majority"):
        return draw((total - 1) // 2 if member == "minority" else total // 2 + 1)
    groups = {"others": unchosen, "servers": roster.servers, "clients": roster.clients}
    if member in groups:
        return groups[member]
    all_nodes = (*roster.servers, *roster.clients)
    return all_nodes if member == "all" else [name for name in all_nodes if _is_named(name, member)]


def _is_named(node: str, pattern: str) -> bool:
    """Match a node by its name or by its host name, which real programs see: ``web/n1`` or ``web-n1``."""
    return fnmatchcase(node, pattern) or node.replace("/", "-").lower() == pattern


def names_node_or_system(member: str, node: str) -> bool:
    """Return whether a selector's member asks for this node by its name, or is limited to its system."""
    system = split_scope(member)[0]
    return node.startswith(f"{system}/") if system else not member.startswith("*") and _is_named(node, member)


def _count(member: str, total: int) -> int:
    """Return how many of `total` servers a `random:` member selects. A percentage is rounded up."""
    match = _RANDOM.match(member)
    assert match is not None, "selectors are parsed before they are resolved"
    number, is_percentage = int(match[1]), bool(match[2])
    return -(-total * number // 100) if is_percentage else number


def is_random_or_role_based(selector: Sequence[str]) -> bool:
    dynamic = ("leader", "followers", "minority", "majority")
    words = (split_scope(member)[1] for member in selector)
    return any(word in dynamic or word.startswith(("random:", "role:")) for word in words)


def selector_for_replay(selector: Sequence[str], nodes: tuple[str, ...]) -> tuple[str, ...]:
    """Return a selector that matches the same nodes in a replay.

    A random or role-based selector is replaced by `nodes`, the nodes that it matched. Any other selector stays.
    """
    return nodes if is_random_or_role_based(selector) else tuple(selector)


def max_servers_matched(selector: Sequence[str], servers: int) -> int:
    """Return the most servers that the selector can match, without resolving it. `servers` is the total count."""
    counts = {"minority": (servers - 1) // 2, "majority": servers // 2 + 1, "followers": servers - 1}
    counts |= {"all": servers, "servers": servers, "others": servers, "clients": 0}
    total = 0
    for _, member in map(split_scope, selector):
        if _RANDOM.match(member):
            total += _count(member, servers)
        else:
            total += counts.get(member, servers if ":" in member or any(sign in member for sign in "*?[") else 1)
    return min(total, servers)


def selector_errors(
    selector: Sequence[str], names: Sequence[str], roles: Sequence[str], systems: Sequence[str] = ()
) -> list[tuple[str, str]]:
    """Return (member, error message) for each member of the selector that matches nothing in the scenario."""
    errors = []
    for member in selector:
        system, word = split_scope(member)
        if system and system not in systems:
            errors.append((member, f"no system {system!r}{_suggestion(system, systems)}"))
        elif word.startswith("role:"):
            role = word.removeprefix("role:")
            if role not in roles:
                errors.append((member, f"no role {role!r}{_suggestion(role, roles)}"))
        elif word not in KEYWORDS and ":" not in word and not any(_is_named(name, word) for name in names):
            errors.append((member, f"no node named {word!r}{_suggestion(word, (*names, *KEYWORDS))}"))
    return errors


def _suggestion(word: str, known: Sequence[str]) -> str:
    near = get_close_matches(word, known, 1, 0.5)
    shown = ", ".join(known[:8])
    return f", did you mean {near[0]!r}?" if near else f"; there are {shown}" if known else ""
