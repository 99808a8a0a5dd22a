"""Counts the effects that external systems have carried out. `effects-once` and `no-double-effect` share this count.

Attempts with the same path and idempotency key are one effect. `sim/wire/http.py` guesses the keys and the harmless
requests, and a system's `effects` overrides the guesses.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase

from sim.wire.http import HttpRequest, IdempotencyKey
from sim.world.received import EffectRules, ReceivedRequest

_NO_RULES = EffectRules()
_POSSIBLE_KEY = re.compile(r"(?i)(id|key|token|ref|reference|nonce)$|^\d+$")


@dataclass
class Effect:
    """A change in an external system, with the attempts that have asked for it. They share its `key`."""

    attempts: list[ReceivedRequest]
    key: IdempotencyKey | None

    @property
    def request(self) -> ReceivedRequest:
        return next((attempt for attempt in self.attempts if is_confirmed(attempt)), self.attempts[0])

    @property
    def is_certain(self) -> bool:
        """A server such as uvicorn goes on handling a request whose caller has left, but writes no response."""
        return is_confirmed(self.request)


def effects_of(requests: Iterable[ReceivedRequest], rules: Mapping[str, EffectRules]) -> list[Effect]:
    """Return the effects in their order. `rules` are by system."""
    effects: dict[object, Effect] = {}
    for number, request in enumerate(filter(may_be_carried_out, requests)):
        own_rules = rules.get(request.system, _NO_RULES)
        if _has_effect(request, own_rules):
            key = _key_of(request, own_rules)
            identity = (request.system, request.method, request.path, key.value) if key else number
            effects.setdefault(identity, Effect([], key)).attempts.append(request)
    return list(effects.values())


def guesses_about(requests: Iterable[ReceivedRequest], rules: Mapping[str, EffectRules]) -> Iterator[str]:
    """Yield a note for each request whose repetition would be excused by a guess."""
    for request in filter(may_be_carried_out, requests):
        own_rules = rules.get(request.system, _NO_RULES)
        name = request.message.name
        advice = f"if that is wrong, give {request.system}"
        if _has_effect(request, own_rules):
            if (key := _key_of(request, own_rules)) and key.is_guess:
                yield f"`{key.name}` is taken for the idempotency key of {name}; {advice} `effects: {{key: []}}`"
        elif not (asks_a_model(request) or matches(request, own_rules.reads)) and (why := request.message.why_harmless):
            yield f"{name} may be repeated, because {why}; {advice} `effects: {{writes: {json.dumps(name)}}}`"


def advice_on(first: ReceivedRequest, second: ReceivedRequest) -> str:
    """Say how to declare that a repetition is harmless."""
    shared = set(_values_of(first.message))
    names = (name for name, value in _values_of(second.message) if (name, value) in shared)
    possible = next(filter(_POSSIBLE_KEY.search, names), "")
    advice = (
        f"if this request changes nothing, give {second.system} `effects: {{reads: {json.dumps(second.message.name)}}}`"
    )
    if possible:
        advice += f"; if `{possible}` is an idempotency key, `effects: {{key: {json.dumps(possible)}}}`"
    return advice


def matches(request: ReceivedRequest, globs: Iterable[str]) -> bool:
    """A glob has a method and a path, or only a path."""
    named = f"{request.method} {request.path}"
    return any(fnmatchcase(request.path if glob.startswith("/") else named, glob) for glob in globs)


def asks_a_model(request: ReceivedRequest) -> bool:
    return bool(request.tokens and request.message.why_harmless)


def is_confirmed(request: ReceivedRequest) -> bool:
    """A server may also answer a successful POST with a redirect to its result."""
    return request.was_carried_out or request.status in (302, 303)


def may_be_carried_out(request: ReceivedRequest) -> bool:
    if request.fault in ("copy", "refused"):  # the copy that a fault makes is not the caller's doing
        return False
    if request.status is not None:
        return is_confirmed(request)
    headers = request.headers
    has_body = request.message.is_grpc or "transfer-encoding" in headers or headers.get("content-length", "0") != "0"
    return bool(request.body) or not has_body  # a record gets its body only when all of it has arrived


def _has_effect(request: ReceivedRequest, rules: EffectRules) -> bool:
    if asks_a_model(request) or matches(request, rules.reads):
        return False
    return matches(request, rules.writes) or (request.method in ("POST", "PATCH") and not request.message.why_harmless)


def _key_of(request: ReceivedRequest, rules: EffectRules) -> IdempotencyKey | None:
    names = next((names for glob, names in rules.keys if matches(request, [glob])), None)
    if names is None:
        return request.message.idempotency_key
    for name in names:
        if values := [value for own, value in _values_of(request.message) if own.lower() == name.lower()]:
            return IdempotencyKey(name, " ".join(values), is_guess=False)
    return None


def _values_of(message: HttpRequest) -> list[tuple[str, str]]:
    return [*message.named_values(), *((name, value) for name, value in message.headers.items() if value)]
