"""The checks `effects-once` and `token-budget`, which judge the HTTP requests that external systems have received."""

import json
from collections import Counter
from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Annotated, Literal

from pydantic import Field

from sim.checks.check import Check, RunRecord
from sim.checks.verdict import Verdict, nothing_judged
from sim.world.received import ReceivedRequest
from sim.world.units import format_count, format_ns

_Text = Annotated[str, Field(min_length=1)]
_TEXT_MAX, _LINES_MAX = 200, 6
_ONLY_EXTERNAL = "only a system with `role: external` keeps records"


class EffectsOnce(Check):
    """No external system carries out the same request twice, unless both attempts have the same idempotency key.

    `requests` are globs such as `POST /refunds`; by default every POST and PATCH counts, except those to a model
    provider. Two requests are the same if their paths and the fields `by` are equal, by default all fields of the
    query and the body. The key is a header such as `Idempotency-Key`, or the field `key`. The result is unknown if an
    attempt that the server never answered has such a twin, because the server may have carried it out.

    Example: ``effects-once: {requests: POST /refunds, by: order}``
    """

    name = "effects-once"
    per_system = False

    def __init__(
        self,
        requests: _Text | tuple[_Text, ...] = ("POST *", "PATCH *"),
        by: _Text | tuple[_Text, ...] = (),
        key: str = "",
        system: str = "",
    ) -> None:
        self._globs = (requests,) if isinstance(requests, str) else requests
        self._by, self._key, self._system = (by,) if isinstance(by, str) else by, key, system

    def conclude(self, record: RunRecord) -> Verdict:
        selected = list(filter(self._is_selected, record.requests))
        effects = [request for request in selected if request.was_carried_out]
        doubt = self._doubt(selected)
        if not effects and doubt is None:
            where = self._system or "an external system"
            return nothing_judged(self.name, f"{where} carried out no {' or '.join(self._globs)}; {_ONLY_EXTERNAL}")
        first_by_content: dict[tuple[str, ...], ReceivedRequest] = {}
        for request in effects:
            if missing := [name for name in self._by if name not in request.fields]:
                found = f"{_name_of(request)} has no field {missing[0]!r}, only {', '.join(request.fields) or 'none'}"
                return Verdict(self.name, "unknown", f"{found}; correct `by`, or narrow `requests`")
            first = first_by_content.setdefault(self._content_of(request), request)
            if first is not request and not self._share_key(first, request):
                return self._failure(first, request)
        if doubt is not None:
            return doubt
        repeats = len(effects) - len(first_by_content)
        detail = f"{format_count(len(first_by_content), 'effect')}, {format_count(repeats, 'repetition')} with a key"
        return Verdict(self.name, "pass", detail, work=len(effects))

    def _doubt(self, requests: Sequence[ReceivedRequest]) -> Verdict | None:
        """A server such as uvicorn goes on handling a request whose caller has left, but writes no response."""
        first_by_content: dict[tuple[str, ...], ReceivedRequest] = {}
        for request in requests:
            if not _may_be_carried_out(request) or any(name not in request.fields for name in self._by):
                continue
            first = first_by_content.setdefault(self._content_of(request), request)
            if first is not request and not self._share_key(first, request):
                detail = (
                    f"{request.system} got {_name_of(request)} twice without a common idempotency key, and may have "
                    "carried out an attempt that it never answered; send a key, or read its state in `verify`"
                )
                return Verdict(self.name, "unknown", detail, because=(_describe(first), _describe(request)))
        return None

    def _share_key(self, first: ReceivedRequest, second: ReceivedRequest) -> bool:
        return bool(self._key_of(first)) and self._key_of(first) == self._key_of(second)

    def _is_selected(self, request: ReceivedRequest) -> bool:
        """The copy that a fault makes is not the caller's doing."""
        if request.fault == "copy" or request.tokens:
            return False
        is_selected = any(fnmatchcase(f"{request.method} {request.path}", glob) for glob in self._globs)
        return is_selected and self._system in ("", request.system)

    def _content_of(self, request: ReceivedRequest) -> tuple[str, ...]:
        fields = request.fields
        chosen = {name: fields[name] for name in self._by or fields if name != self._key}
        other_body = "" if self._by or request.body_fields else request.body.decode("latin-1")
        return request.system, request.method, request.path, json.dumps(chosen, sort_keys=True), other_body

    def _key_of(self, request: ReceivedRequest) -> str:
        return str(request.fields.get(self._key) or "") if self._key else request.idempotency_key

    def _failure(self, first: ReceivedRequest, second: ReceivedRequest) -> Verdict:
        has_keys = self._key_of(first) or self._key_of(second)
        why = "with different idempotency keys" if has_keys else "without an idempotency key"
        return Verdict(
            self.name, "fail", f"{second.system} carried out {_name_of(second)} twice, {why}", at_ns=second.at_ns,
            because=tuple(map(_describe, (first, second))), variant=why.replace(" ", "-"),
            identity=f"{second.system} {why}",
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


def _may_be_carried_out(request: ReceivedRequest) -> bool:
    """A record gets its body only when all of it has arrived."""
    if request.status is not None or request.fault == "refused":
        return request.was_carried_out
    announces_body = "transfer-encoding" in request.headers or int(request.headers.get("content-length", 0)) > 0
    return bool(request.body) or not announces_body


def _of_costliest_prompt(requests: Sequence[ReceivedRequest]) -> list[ReceivedRequest]:
    by_body: Counter[bytes] = Counter()
    for request in requests:
        by_body[request.body] += request.tokens
    ((body, _),) = by_body.most_common(1)
    return [request for request in requests if request.body == body]


def _name_of(request: ReceivedRequest) -> str:
    return f"{request.method} {request.path}"


def _describe(request: ReceivedRequest) -> str:
    body = "" if request.tokens else " ".join(request.body[:_TEXT_MAX].decode(errors="replace").split())
    sent = " ".join(filter(None, (request.method, request.target[:_TEXT_MAX], body)))
    outcome = f"{request.returned_status or 'no answer'}" + (f" ({request.fault})" if request.fault else "")
    return f"at {format_ns(request.at_ns)} {request.caller} sent {sent}: {outcome}"
