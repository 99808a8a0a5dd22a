"""The effects that a replay has had on external systems. `sim/checks/effects.py` decides which POSTs count.

PUT and DELETE may be repeated, so only the last of them counts for each path.
"""

import json
import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from sim.checks.effects import Effect, advice_on, effects_of, matches, may_be_carried_out
from sim.programs.machine.machine import Machine
from sim.recorded.driver import note
from sim.stores.contents import as_cell, row_of
from sim.world.received import EffectRules, ReceivedRequest
from sim.world.world import World

_UNDOES = re.compile(
    r"(?i)refund|cancel|void|release|revers|revert|undo|roll_?back|compensat|abort|revoke|restock|un(reserv|hold|book)"
    r"|delete|remove"
)
_VERB_FIELDS = ("action", "op", "operation", "state", "status")


@dataclass(frozen=True, eq=False)
class PartnerEffect:
    """A change in an external system. Its name is `SYSTEM: METHOD PATH`, and `row` has the fields of its request."""

    name: str
    row: dict[str, str]
    at_ns: int = 0
    is_certain: bool = True
    """Whether the system has confirmed it."""
    undoes: bool = False
    """Whether it looks like the compensation of another effect."""
    words: frozenset[str] = frozenset()
    """The values in its request."""
    key: str = ""
    reply: tuple[tuple[str, str], ...] = ()
    """The values in the system's reply, by path."""
    was_reported_as_failed: bool = False
    """Whether it has no key, and its caller got an error status. The caller can neither look it up nor repeat it."""

    @property
    def kind(self) -> tuple[str, bool]:
        """Its name, and whether it undoes something or says so, as a mail about a cancellation does."""
        return self.name, self.undoes or any(map(_UNDOES.search, self.row.values()))

    @property
    def system(self) -> str:
        return self.name.partition(": ")[0]

    @property
    def ids(self) -> set[str]:
        """The values by which only this effect can be known."""
        return {self.key, *(value for _, value in self.reply if value not in self.words)} - {""}


class ExternalEffects:
    """Counts from the moment of its creation."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._setting = world.setting.programs
        # A stream that is already open may get its first message later.
        self._earlier = {index for index, request in enumerate(world.received) if may_be_carried_out(request)}

    def so_far(self, stores: Collection[str]) -> list[PartnerEffect]:
        """Return them in their order. The content of `stores` is read, so their PUTs and DELETEs are left out."""
        self._note_unrecorded_traffic()
        effects = self._counted()
        counted = {id(attempt) for effect in effects for attempt in effect.attempts}
        latest: dict[tuple[str, str], ReceivedRequest] = {}
        for request in self._requests():
            is_gone = request.method == "DELETE" and request.status in (404, 410)
            is_change = request.method in ("PUT", "DELETE") and (is_gone or may_be_carried_out(request))
            is_other = id(request) in counted or request.system in stores
            if is_change and not is_other and not matches(request, self._rules_of(request).reads):
                has_id = "*" in request.message.name  # otherwise the query may name the resource
                latest[request.system, request.path if has_id else request.target] = request
        found = [self._described(effect, is_certain=effect.is_certain) for effect in effects]
        found += (self._described(Effect([last], None), is_certain=bool(last.status)) for last in latest.values())
        return sorted(found, key=lambda effect: effect.at_ns)

    def advice(self, name: str) -> list[str]:
        """Say how to declare that the repetition of an effect is harmless."""
        requests = [effect.request for effect in self._counted() if _name_of(effect.request) == name]
        return [advice_on(*requests[-2:])] if len(requests) > 1 else []

    def _requests(self) -> Iterator[ReceivedRequest]:
        requests = (request for index, request in enumerate(self._world.received) if index not in self._earlier)
        return (request for request in requests if request.system in self._setting.external_systems)

    def _counted(self) -> list[Effect]:
        return effects_of(self._requests(), self._setting.effects)

    def _rules_of(self, request: ReceivedRequest) -> EffectRules:
        return self._setting.effects.get(request.system, EffectRules())

    def _described(self, effect: Effect, *, is_certain: bool) -> PartnerEffect:
        request = effect.request
        row = row_of(request.fields)
        verbs = " ".join((request.method, request.path, *(row.get(name, "") for name in _VERB_FIELDS)))
        key = effect.key.value if effect.key else ""
        words = frozenset((*request.path.split("/"), *row.values(), key)) - {""}
        if request.method in ("PUT", "DELETE") or "*" in request.message.name:
            row["(path)"] = as_cell(request.path)
        undoes = bool(_UNDOES.search(verbs)) or matches(request, self._rules_of(request).undoes)
        reply: dict[str, str] = {}
        with suppress(ValueError, RecursionError):
            reply = row_of({"reply": json.loads(request.response)})
        was_reported_as_failed = request.method == "POST" and not key and (request.returned_status or 0) >= 500
        return PartnerEffect(
            _name_of(request), row, request.at_ns, is_certain, undoes, words, key, tuple(reply.items()),
            was_reported_as_failed,
        )  # fmt: skip

    def _note_unrecorded_traffic(self) -> None:
        for node in self._world.nodes.values():
            is_external = node.system in self._setting.external_systems
            if is_external and isinstance(node.machine, Machine) and node.machine.gateway.has_unrecorded_traffic:
                text = f"no-double-effect counts only plain HTTP and gRPC, but {node.system} also gets other requests"
                note(self._world, f"effects in {node.system}", text)


def without_compensated(
    effects: Sequence[PartnerEffect], usual: Sequence[PartnerEffect], own: Sequence[PartnerEffect], since_ns: int
) -> list[PartnerEffect]:
    """Remove each compensation, together with the effect that it undoes.

    A refund can also be the purpose of a request. So a compensation must exceed the `usual` count of its kind, come
    after the interrupted write began at `since_ns`, and not be one of that write's `own` effects.
    """
    spare = Counter(effect.kind for effect in effects) - Counter(effect.kind for effect in usual)
    own_kinds = {effect.kind for effect in own}
    standing: list[PartnerEffect] = []
    for effect in effects:
        _, may_undo = kind = effect.kind
        if may_undo and spare[kind] and effect.at_ns >= since_ns and kind not in own_kinds:
            spare[kind] -= 1
            if (undone := _undone_by(effect, standing, since_ns)) is not None:
                standing.remove(undone)
        else:
            standing.append(effect)
    return standing


def _undone_by(compensation: PartnerEffect, standing: Sequence[PartnerEffect], since_ns: int) -> PartnerEffect | None:
    """Prefer an effect whose id it names. Otherwise take the most similar effect of the interrupted write."""
    candidates = [effect for effect in reversed(standing) if effect.system == compensation.system]
    if not compensation.undoes:  # a notice withdraws only an earlier notice
        candidates = [effect for effect in candidates if effect.name == compensation.name and effect.at_ns >= since_ns]
    if named := [effect for effect in candidates if _names_an_id(compensation, effect)]:
        return named[0]
    recent = [effect for effect in candidates if effect.at_ns >= since_ns and not effect.undoes]
    data = compensation.words - set(re.split(r"[ /]", compensation.name))
    similar = [effect for effect in recent if effect.words & data]
    return max(similar, key=lambda effect: len(effect.words & data), default=None)


def _names_an_id(compensation: PartnerEffect, effect: PartnerEffect) -> bool:
    """A word such as `ok` or `True` in a reply is no id."""
    ids = {value for value in effect.ids if value == effect.key or re.search(r"\d", value)}
    return not ids.isdisjoint(compensation.words)


def _name_of(request: ReceivedRequest) -> str:
    return f"{request.system}: {request.message.name}"
