"""Follows the value of one operation through requests, replies and logs, and finds the requests that ceased.

Both are leads, found by matching text. Only a rerun without a fault shows that the failure needs it.
"""

import re
from base64 import b64decode
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from urllib.parse import unquote_plus

from sim.checks.history import Op
from sim.checks.verdict import Verdict
from sim.execution.result import FiredFault, Run
from sim.explore.fault_words import describe_fired
from sim.explore.traces.log import operation_lines
from sim.explore.traffic.connections import Connection, Exchange, exchanges_of, shortened
from sim.output.error_text import without_colours
from sim.wire.message import Access
from sim.world.units import SECOND, format_count, format_ns

_WORD = re.compile(r"[\w/.-]*\w")
_BASE64 = re.compile(r"[A-Za-z0-9+/_-]{6,}")
_HEX = re.compile(r"\\x((?:[0-9a-f]{2})+)")
_ID = re.compile(r"(?=\D*\d)[\w-]+")
_HANDSHAKE_MAX = 8
_SHORT_ID = 8
"""An id with fewer characters may occur by chance."""
_ALIKE_MAX, _TRANSACTION_MAX, _CEASED_MAX, _FAULTS_MAX = 4, 12, 3, 4


@dataclass(frozen=True)
class Sighting:
    """One line of a story. Sightings of the same `kind` on one node are repetitions."""

    t_ns: int
    node: str
    text: str
    kind: str = ""
    exchange: Exchange | None = None
    code: str = ""
    """The Python frames that sent it."""


@dataclass(frozen=True)
class Blame:
    """What reruns have shown: the faults that the failure needs, and those that it does not."""

    needed: tuple[FiredFault, ...] = ()
    cleared: tuple[FiredFault, ...] = ()

    def is_undecided(self, fault: FiredFault) -> bool:
        return fault not in self.needed and fault not in self.cleared


NO_BLAME = Blame()


@dataclass(frozen=True)
class Story:
    """Where a value was seen. `faults` are the needed ones, then others on its way; the nearest to `last` lead."""

    value: str
    ids: tuple[str, ...]
    """What servers answered when they stored the value. These are followed too."""
    sightings: tuple[Sighting, ...]
    last: Sighting | None
    """The last time that a node did something new with it."""
    faults: tuple[FiredFault, ...]
    has_cleared_faults: bool = False

    @property
    def conclusion(self) -> str:
        if self.last is None:
            return f"no node was seen with {self.value}; it may travel encrypted or compressed"
        text = f"it last reached a new place at {format_ns(self.last.t_ns)} on {self.last.node}"
        if not self.faults:
            return f"{text}; no fault {'that it needs ' if self.has_cleared_faults else ''}hit a node on its path"
        fault = self.faults[0]
        order = "then" if fault.inject_ns >= self.last.t_ns else "before that"
        return f"{text}; {order}, at {format_ns(fault.inject_ns)}, came the {describe_fired(fault)}"


def named_value(run: Run, verdict: Verdict) -> str:
    """Return a value that the verdict names and that only one operation was given. Of several, take the earliest."""
    own = [(op, word) for op in run.history.ops for word in dict.fromkeys(_WORD.findall(f"{op.arg} {op.key}"))]
    counts = Counter(word for _, word in own)
    unique = [(op, word) for op, word in own if counts[word] == 1 and len(word) > 2 and re.search(r"\d", word)]
    if involved := [word for op, word in unique if op.op in verdict.involved]:
        return str(involved[-1])  # a stale read prints the old value, but the newer one was lost
    detail = verdict.detail.removeprefix(verdict.variant)  # that of `verify` begins with a line number
    for is_number in (False, True):  # a number may be a count
        for line in (detail, *verdict.because):
            words = {word for word in _WORD.findall(line) if word.isdigit() == is_number}
            if found := next((word for _, word in unique if word in words), ""):
                return found
    return ""


def pattern_of(value: str) -> re.Pattern[str]:
    """Match a value, but not as a part of a longer number. A number must stand alone."""
    if value.isdigit():
        return re.compile(rf"(?<![\w.$<-])(?<!\d:){value}(?![\w-]|[.:]\d)")
    return re.compile(re.escape(value) + (r"(?!\d)" if value[-1:].isdigit() else ""))


def _decoded(text: str) -> str:
    """Add what a text holds in URL encoding, base64 and PostgreSQL's hex format."""
    parts = [b64decode(run[: -1 if len(run) % 4 == 1 else None] + "==", b"-_") for run in _base64_runs(text)]
    parts += map(bytes.fromhex, _HEX.findall(text))
    return " ".join((text, unquote_plus(text), *(part.decode("latin-1") for part in parts)))


def _base64_runs(text: str) -> list[str]:
    return [run.replace("+", "-").replace("/", "_") for run in _BASE64.findall(text)]


class _Search:
    """All exchanges and lines of output, each with the text that its node has sent and the text that it got back."""

    def __init__(self, run: Run, connections: Sequence[Connection]) -> None:
        self.entries: list[tuple[Sighting, str, str]] = []
        for one in exchanges_of(connections):
            sighting = Sighting(one.t_ns, one.ends[0], "", one.name or one.ends[1], one)
            self.entries.append((sighting, one.first.text, one.reply.text if one.reply else ""))
        for t_ns, node, line in run.printed:
            self.entries.append(
                (Sighting(t_ns, node, f"| {shortened(without_colours(line))}", re.sub(r"\d+", "", line)), line, "")
            )
        self.entries.sort(key=lambda entry: entry[0].t_ns)
        self._counts = Counter(sighting.kind for sighting, _, _ in self.entries)
        self._replies = Counter((sighting.kind, reply) for sighting, _, reply in self.entries)
        self._different_replies = Counter(kind for kind, _ in self._replies)

    def follow(self, value: str) -> tuple[dict[int, str], list[str]]:
        """Return the entries that hold the value or one of its ids, each with that name; and the ids."""
        names, found = [(value, 0)], dict[int, str]()
        for name, start in names:
            pattern = pattern_of(name)
            for index in self._with_value(pattern) if name == value else self._with_id(name, start):
                found.setdefault(index, name)
                given = self._id_given(index, pattern)
                if given and given not in dict(names) and len(names) <= _ALIKE_MAX:
                    names.append((given, index))
        return found, [name for name, _ in names[1:]]

    def _with_value(self, pattern: re.Pattern[str]) -> list[int]:
        return [index for index, (_, sent, got) in enumerate(self.entries) if pattern.search(_decoded(f"{sent} {got}"))]

    def _with_id(self, name: str, start: int) -> list[int]:
        """A short id counts only where it is not the constant of its place, as in `LIMIT 1`."""
        pattern, later = pattern_of(name), list(enumerate(self.entries))[start:]
        if len(name) >= _SHORT_ID:
            return [index for index, (_, sent, got) in later if pattern.search(f"{sent} {got}")]
        hits = Counter(one.kind for one, sent, _ in self.entries if pattern.search(sent))
        rare = {kind for kind, count in hits.items() if count * 3 <= self._counts[kind]}
        return [index for index, (one, sent, _) in later if one.kind in rare and pattern.search(sent)]

    def _id_given(self, index: int, pattern: re.Pattern[str]) -> str:
        """An id is the single value of a reply, where requests of that kind hardly ever get the same reply."""
        sighting, sent, reply = self.entries[index]
        value = sighting.exchange.answer.value if sighting.exchange and sighting.exchange.answer else ""
        count = self._counts[sighting.kind]
        is_new = (
            count > 2
            and self._replies[sighting.kind, reply] == 1
            and self._different_replies[sighting.kind] > count / 2
        )
        return value if is_new and _ID.fullmatch(value) and pattern.search(_decoded(sent)) else ""


def story_of(run: Run, connections: Sequence[Connection], value: str, blame: Blame = NO_BLAME) -> Story:
    search, pattern = _Search(run, connections), pattern_of(value)
    found, ids = search.follow(value)
    seen = [_told(search.entries[index][0], found[index], run) for index in sorted(found)]
    ops = [op for op in run.history.ops if pattern.search(f"{op.arg} {op.key}")][:_ALIKE_MAX]
    on_way = [
        one
        for index, one in zip(sorted(found), seen, strict=True)
        if _is_step(search.entries[index], found[index], run)
    ]
    firsts = {one.kind: one for one in reversed(on_way)}
    last = max(firsts.values(), key=lambda one: one.t_ns, default=None)
    faults = tuple(sorted(blame.needed, key=lambda one: 0 if last is None else abs(one.inject_ns - last.t_ns)))
    faults += () if last is None else _faults_on(run, on_way, last, blame)
    lines = list(_without_repetitions(seen))
    lines += _rest_of_transactions(lines, run)
    lines = [*_calls(ops), *lines, *(line for fault in faults for line in _fault_lines(fault))]
    return Story(value, tuple(ids), tuple(sorted(lines, key=lambda one: one.t_ns)), last, faults, bool(blame.cleared))


def _is_step(entry: tuple[Sighting, str, str], name: str, run: Run) -> bool:
    """Whether a node has passed the value on. A query's result is no step, nor is any work for `verify`."""
    sighting, sent, _ = entry
    if run.verify_start_ns is not None:
        is_verify = sighting.t_ns >= run.verify_start_ns
    else:  # earlier releases did not save that time
        ends = (op.ret_ns or op.call_ns + SECOND for op in run.history.ops)
        is_verify = sighting.node in run.clients and sighting.t_ns > max(ends, default=0)
    return not is_verify and pattern_of(name).search(_decoded(sent)) is not None


def _told(sighting: Sighting, name: str, run: Run) -> Sighting:
    if (exchange := sighting.exchange) is None:
        return sighting
    route = f"-> {exchange.ends[1]} [{exchange.connection.client_port}]"
    return replace(sighting, text=f"{route}  {exchange.describe(run.virtual_ns, value=name)}")


def _calls(ops: Iterable[Op]) -> list[Sighting]:
    return [Sighting(*line) for op in ops for line in operation_lines(op)]


def _without_repetitions(seen: list[Sighting]) -> Iterator[Sighting]:
    """Of many alike, keep the first two and the last."""
    alike: dict[tuple[str, str], list[Sighting]] = {}
    for one in seen:
        alike.setdefault((one.node, one.kind), []).append(one)
    for one in seen:
        group = alike[one.node, one.kind]
        if len(group) <= _ALIKE_MAX or one is group[0] or one is group[1]:
            yield one
        elif one is group[-1]:
            yield replace(one, text=f"{one.text}  (after {len(group) - 3:,} more like it)")


def _rest_of_transactions(seen: list[Sighting], run: Run) -> list[Sighting]:
    """Return the other statements of the servers' transactions. Of a long one, return only its beginning and end."""
    shown = {one.exchange: None for one in seen if one.exchange is not None and one.node not in run.clients}
    rest: list[Exchange] = []
    for connection in dict.fromkeys(one.connection for one in shown):
        transaction: list[Exchange] = []
        for one in connection.exchanges:
            transaction.append(one)
            if one.answer is None or not one.answer.in_transaction or one is connection.exchanges[-1]:
                if not shown.keys().isdisjoint(transaction):
                    rest += transaction if len(transaction) <= _TRANSACTION_MAX else (transaction[0], one)
                transaction = []
    rest = [one for one in rest if one not in shown and not (one.request and one.request.access is Access.PREPARE)]
    return [_told(Sighting(one.t_ns, one.ends[0], "", exchange=one), "", run) for one in rest]


def _faults_on(run: Run, way: list[Sighting], last: Sighting, blame: Blame) -> tuple[FiredFault, ...]:
    """Return the faults that hit a node of the value's way, and had not ended long before the value set out."""
    nodes = {node for one in way for node in (one.exchange.ends if one.exchange else (one.node,))}
    since, until = (
        way[0].t_ns - SECOND,
        max((one.at_ns or run.virtual_ns for one in run.failed), default=run.virtual_ns),
    )
    faults = [one for one in run.fired if _hits(one, nodes) and (one.heal_ns or run.virtual_ns) >= since]
    faults = [one for one in faults if one.inject_ns <= max(until, last.t_ns) and blame.is_undecided(one)]
    return tuple(sorted(faults, key=lambda one: abs(one.inject_ns - last.t_ns))[:_FAULTS_MAX])


def _hits(fault: FiredFault, nodes: Iterable[str]) -> bool:
    return not fault.targets or not set(fault.targets).isdisjoint(nodes)


def _fault_lines(fault: FiredFault) -> Iterator[Sighting]:
    yield Sighting(fault.inject_ns, "fault", describe_fired(fault))
    if fault.heal_ns is not None:
        yield Sighting(fault.heal_ns, "fault", f"{fault.kind} {', '.join(fault.targets)} ends")


@dataclass(frozen=True)
class Ceased:
    """A kind of request that a server sent regularly, and never again after about the time of `fault`."""

    last: Sighting
    fault: FiredFault


def ceased_requests(run: Run, connections: Sequence[Connection], blame: Blame = NO_BLAME) -> list[Ceased]:
    """Return the latest few of each node. The silence must be long, and begin while clients still made calls."""
    kinds: dict[tuple[tuple[str, str], str], list[Exchange]] = {}
    for one in exchanges_of(connections):
        if one.name and one.ends[0] not in run.clients:
            kinds.setdefault((one.ends, one.name), []).append(one)
    busy_until = max((op.call_ns for op in run.history.ops), default=run.virtual_ns)
    by_node: dict[str, list[Ceased]] = {}
    faults = [one for one in run.fired if one not in blame.cleared]
    for sent in sorted(kinds.values(), key=lambda sent: sent[-1].t_ns):
        last, gaps = sent[-1], [later.t_ns - one.t_ns for one, later in pairwise(sent)]
        if len(gaps) < 2 or _is_handshake(sent) or last.t_ns + max(3 * max(gaps), SECOND) > busy_until:
            continue
        near = [one for one in faults if _hits(one, last.ends) and abs(one.inject_ns - last.t_ns) <= 2 * max(gaps)]
        if near:
            line = _told(Sighting(last.t_ns, last.ends[0], "", last.name, last), "", run)
            notes = (f"the last of {format_count(len(sent), 'request')}", last.connection.describe_end(run.virtual_ns))
            line = replace(line, text=f"{line.text}  ({'; '.join(filter(None, notes))})")
            fault = min(near, key=lambda one: (one.inject_ns < last.t_ns, abs(one.inject_ns - last.t_ns)))
            by_node.setdefault(line.node, []).append(Ceased(line, fault))
    return [one for found in by_node.values() for one in found[-_CEASED_MAX:]]


def _is_handshake(sent: list[Exchange]) -> bool:
    """What is only said at the start of a connection ceases when a connection lasts."""
    lasts = sent[-1].connection.exchanges[-1].t_ns > sent[-1].t_ns + SECOND
    return lasts and all(one in one.connection.exchanges[:_HANDSHAKE_MAX] for one in sent)


def suspected_faults(
    run: Run, story: Story | None, ceased: Sequence[Ceased], blame: Blame = NO_BLAME
) -> list[FiredFault]:
    """Return the needed faults and a few others, the likeliest cause first. Without a lead, those are the last ones."""
    faults = [*(story.faults[:1] if story else ()), *(one.fault for one in reversed(ceased))]
    faults += story.faults if story and story.last else run.fired[::-1]
    ranked = {(one.id, one.inject_ns): one for one in (*faults, *blame.needed)}.values()
    others = [one for one in ranked if blame.is_undecided(one)]
    return [*(one for one in ranked if one in blame.needed), *others[:_FAULTS_MAX]]
