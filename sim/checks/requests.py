"""The checks `effects-once` and `token-budget`, which judge the HTTP requests that external systems have received."""

import json
from collections import Counter
from collections.abc import Sequence
from typing import Annotated, Literal

from pydantic import Field

from sim.checks.check import Check, RunRecord
from sim.checks.effects import Effect, advice_on, asks_a_model, effects_of, is_confirmed, matches, may_be_carried_out
from sim.checks.verdict import Verdict, nothing_judged
from sim.wire.message import as_text
from sim.world.received import EffectRules, ReceivedRequest
from sim.world.units import format_count, format_ns

_Text = Annotated[str, Field(min_length=1)]
_TEXT_MAX, _LINES_MAX = 200, 6
_DEFAULT_GLOBS = ("POST *", "PATCH *")
_ONLY_EXTERNAL = "only a system with `role: external` keeps records"


class EffectsOnce(Check):
    """No external system carries out the same request twice, unless both attempts have the same idempotency key.

    `requests` are globs such as `POST /refunds`. By default every POST and PATCH counts, except those that seem to be
    reads. Two requests are the same if their paths and the fields `by` are equal, by default all fields of the query
    and the body. `key` names the header or field with the idempotency key. The result is unknown if an attempt that the
    server never answered has such a twin, because the server may have carried it out.

    Example: ``effects-once: {requests: POST /refunds, by: order}``
    """

    name = "effects-once"
    per_system = False

    def __init__(
        self,
        requests: _Text | tuple[_Text, ...] = _DEFAULT_GLOBS,
        by: _Text | tuple[_Text, ...] = (),
        key: str = "",
        system: str = "",
    ) -> None:
        self._globs = (requests,) if isinstance(requests, str) else requests
        self._by, self._key, self._system = (by,) if isinstance(by, str) else by, key, system

    def amended(self, system: str, rules: EffectRules) -> EffectRules:
        """Add what the options declare to the rules of a system."""
        if self._system not in ("", system):
            return rules
        writes = tuple(glob for glob in self._globs if glob not in _DEFAULT_GLOBS)
        keys = tuple((glob, (self._key,)) for glob in self._globs if self._key)
        return rules._replace(writes=writes + rules.writes, keys=keys + rules.keys)

    def conclude(self, record: RunRecord) -> Verdict:
        systems = {request.system for request in record.requests}
        rules = {system: self.amended(system, record.effect_rules.get(system, EffectRules())) for system in systems}
        selected = [request for request in record.requests if self._is_selected(request, rules[request.system])]
        effects = effects_of(selected, rules)
        certain = [effect for effect in effects if effect.is_certain]
        if twins := self._twins(certain):
            return self._failure(*twins)
        for request in (effect.request for effect in certain):
            if missing := [name for name in self._by if name not in request.fields]:
                found = f"{_name_of(request)} has no field {missing[0]!r}, only {', '.join(request.fields) or 'none'}"
                return Verdict(self.name, "unknown", f"{found}; correct `by`, or narrow `requests`")
        if twins := self._twins(effects):
            return self._doubt(*twins)
        carried_out = sum(map(is_confirmed, selected))
        if not carried_out:
            where = self._system or "an external system"
            return nothing_judged(self.name, f"{where} carried out no {' or '.join(self._globs)}; {_ONLY_EXTERNAL}")
        attempts = sum(is_confirmed(attempt) for effect in certain for attempt in effect.attempts)
        detail = (
            f"{format_count(len(certain), 'effect')}, {format_count(attempts - len(certain), 'repetition')} with a key"
        )
        if carried_out > attempts:
            detail += f", {format_count(carried_out - attempts, 'request')} that may be repeated"
        return Verdict(self.name, "pass", detail, work=carried_out)

    def _is_selected(self, request: ReceivedRequest, rules: EffectRules) -> bool:
        globs = self._globs + rules.writes if self._globs == _DEFAULT_GLOBS else self._globs
        is_selected = self._system in ("", request.system) and matches(request, globs)
        return is_selected and may_be_carried_out(request) and not asks_a_model(request)

    def _twins(self, effects: Sequence[Effect]) -> tuple[Effect, Effect] | None:
        first_by_content: dict[tuple[str, ...], Effect] = {}
        for effect in effects:
            if all(name in effect.request.fields for name in self._by):
                first = first_by_content.setdefault(self._content_of(effect), effect)
                if first is not effect:
                    return first, effect
        return None

    def _content_of(self, effect: Effect) -> tuple[str, ...]:
        """A declared key is no content, so that a retry with a new key is recognised.

        A guessed key is content, because it may be all that tells two orders apart.
        """
        request = effect.request
        fields = request.fields
        key_name = effect.key.name if effect.key and not effect.key.is_guess else self._key
        chosen = {name: fields[name] for name in self._by or fields if name != key_name}
        rest = request.message.further_messages if request.body_fields else request.body
        other_body = "" if self._by else rest.decode("latin-1")
        return request.system, request.method, request.path, json.dumps(chosen, sort_keys=True), other_body

    def _doubt(self, first: Effect, second: Effect) -> Verdict:
        request = second.request
        detail = (
            f"{request.system} got {_name_of(request)} twice without a common idempotency key, and may have "
            "carried out an attempt that it never answered; send a key, or read its state in `verify`"
        )
        return Verdict(self.name, "unknown", detail, because=(_describe(first.request), _describe(request)))

    def _failure(self, first: Effect, second: Effect) -> Verdict:
        request = second.request
        why = "with different idempotency keys" if first.key or second.key else "without an idempotency key"
        return Verdict(
            self.name, "fail", f"{request.system} carried out {_name_of(request)} twice, {why}", at_ns=request.at_ns,
            because=(_describe(first.request), _describe(request), advice_on(first.request, request)),
            variant=why.replace(" ", "-"), identity=f"{request.system} {why}",
        )  # fmt: skip


class TokenBudget(Check):
    """Model providers charge at most so many `tokens` for each `run`, for each `operation`, or for each `prompt`.

    The budget of an operation is a mean over the run. That of a prompt covers all requests with the same body, so it
    catches a storm of retries in a run of any length. A request that is refused costs the tokens of its prompt.

    Example: ``token-budget: {tokens: 2000, per: operation}``
    """

    name = "token-budget"
    per_system = False

    def __init__(
        self, tokens: Annotated[int, Field(strict=True, ge=1)], per: Literal["run", "operation", "prompt"] = "run"
    ) -> None:
        self._tokens, self._per = tokens, per

    def conclude(self, record: RunRecord) -> Verdict:
        requests = [request for request in record.requests if request.tokens and request.fault != "copy"]
        if not requests:
            return nothing_judged(self.name, f"no request reached a model provider; {_ONLY_EXTERNAL}")
        budget, basis = self._tokens, ""
        if self._per == "operation":
            if not len(record.history):
                return nothing_judged(self.name, "there was no operation")
            budget, basis = budget * len(record.history), f" for {format_count(len(record.history), 'operation')}"
        costliest = _of_costliest_prompt(requests)
        if self._per == "prompt":
            requests, basis = costliest, " for one prompt"
        spent, exceeded_at_ns = 0, None
        for request in requests:
            spent += request.tokens
            if spent > budget and exceeded_at_ns is None:
                exceeded_at_ns = request.at_ns
        detail = f"{format_count(len(requests), 'request')} cost {spent:,} tokens; the budget is {budget:,}{basis}"
        if exceeded_at_ns is None:
            return Verdict(self.name, "pass", detail, work=len(requests))
        heading = f"the costliest prompt was sent {format_count(len(costliest), 'time')}:"
        because = (heading, *map(_describe, costliest[:_LINES_MAX]))
        return Verdict(self.name, "fail", detail, at_ns=exceeded_at_ns, because=because, variant="over-budget")


def _of_costliest_prompt(requests: Sequence[ReceivedRequest]) -> list[ReceivedRequest]:
    by_body: Counter[bytes] = Counter()
    for request in requests:
        by_body[request.body] += request.tokens
    ((body, _),) = by_body.most_common(1)
    return [request for request in requests if request.body == body]


def _name_of(request: ReceivedRequest) -> str:
    return f"{request.method} {request.path}"


def _describe(request: ReceivedRequest) -> str:
    body = "" if request.tokens else as_text(request.body[:_TEXT_MAX])
    sent = " ".join(filter(None, (request.method, request.target[:_TEXT_MAX], body)))
    outcome = f"{request.returned_status or 'no answer'}" + (f" ({request.fault})" if request.fault else "")
    return f"at {format_ns(request.at_ns)} {request.caller} sent {sent}: {outcome}"
