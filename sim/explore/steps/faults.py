"""The faults that apply after each kind of step, as entries of a scenario's `faults:`.

To try a new fault, add its name to `RANKS`, and yield it from the method for its kind of step.
"""

import glob
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from sim.explore.case import YamlMapping
from sim.explore.steps.listing import Place
from sim.explore.steps.trials import Call, Outcome
from sim.faults.awaited import AwaitedCall, AwaitedStep, dump_awaited
from sim.faults.http import VARIANTS
from sim.steps.step import Step
from sim.wire.http2 import GRPC_CODES, grpc_code_for
from sim.wire.message import Access
from sim.world.quantities import show_exact_ns
from sim.world.units import MS, SECOND, format_ns

RANKS: Final = {
    "kill": 0, "lost-reply": 2, "slow-reply": 2, "callee-restart": 3, "power-cut": 3, "lost-request": 4,
    "late-reply": 4, "failing-fsync": 4, "full-disk": 5, "second-restart": 4,
    "error-after-effect": -1, "short-stream": -1, "rate-limit": 2, "duplicate-request": 2, "broken-response": 3,
    "unavailable": 3, "stalled-response": 4, "repeated-failure": 4,
}  # fmt: skip
"""The names for `--faults`. The search tries a fault of a low rank at all steps before it goes on to a higher rank.

Low ranks go to the faults that apply at few steps or find most bugs. High ranks go to those that often repeat the
result of another fault, as a lost request does that of a crash.
"""
FAULTS: Final = tuple(RANKS)

DOWN_NS: Final = 100 * MS
REPETITIONS: Final = 32
"""How often `repeated-failure` strikes. Most drivers' pools have 5 to 30 connections."""
_REPEATING_NS = 90 * SECOND
_FULL_NS = 500 * MS
_TIMEOUT_NS_MAX = 60 * SECOND
_CHANGES_SHOWN = 3
_LABEL_MAX = 60
_HTTP_PHRASES = {
    "rate-limit": "{callee} answers {request} and all others with {status} for 1s",
    "unavailable": "{callee} answers {request} with {status}",
    "error-after-effect": "{callee} handles {request}, but a gateway answers {status}",
    "duplicate-request": "{callee} gets {request} twice",
    "stalled-response": "the response of {callee} to {request} stalls halfway",
    "broken-response": "the response of {callee} to {request} breaks halfway",
    "short-stream": "the stream with which {callee} answers {request} ends early, but cleanly",
}
_HTTP_NEEDS = {"duplicate-request": "repeatable", "short-stream": "streamed"}


@dataclass(frozen=True)
class StepFault:
    """One fault at one step. `phrase` completes "... if", and `node` is the server that a second restart hits."""

    name: str
    entry: YamlMapping
    phrase: str
    node: str
    from_ns: int
    """Before this time, the fault has no effect on the run."""
    healed_ns: int

    def rank(self, place: Place) -> int:
        """A fault after a read, or within SQLite, mostly repeats one after the last write. A slow read does not."""
        step = place.step
        is_read = self.name != "slow-reply" and step.access is Access.READ
        is_minor = is_read or (step.is_internal and self.name in ("kill", "power-cut"))
        return RANKS[self.name] + place.is_variant + (3 if is_minor else 0)


def label_of(step: Step) -> str:
    name = (step.text if step.kind in ("file", "write") else step.name).replace("`", "")
    short = name if len(name) <= _LABEL_MAX else name[:_LABEL_MAX].rstrip() + "..."
    return f"`{short}`{changes_of(step)}"


def changes_of(step: Step) -> str:
    """Return what follows the name of a commit."""
    hidden = len(step.changes) - _CHANGES_SHOWN
    listed = ", ".join(step.changes[:_CHANGES_SHOWN]) + (f" and {hidden} more" if hidden > 0 else "")
    return f" ({listed})" if listed else ""


def second_restart(node: str, at_ns: int) -> StepFault:
    entry = {"at": show_exact_ns(at_ns), "for": show_exact_ns(DOWN_NS), "crash": {"nodes": node, "disk": "keep"}}
    return StepFault("second-restart", entry, f"{node} restarts once more", node, at_ns, at_ns + DOWN_NS)


class StepFaults:
    """Makes the faults for the steps of one recorded run.

    A trigger counts steps from the latest of `starts_ns` before its step, so that it survives edits to other
    operations. `external` nodes keep their state, so they never crash. The file calls of `stores` are left alone.
    """

    def __init__(
        self,
        recorded: Outcome,
        starts_ns: Sequence[int],
        names: Mapping[str, str],
        *,
        external: frozenset[str],
        stores: frozenset[str],
        client_timeout_ns: int,
        repeatable_calls: Sequence[Call] = (),
    ) -> None:
        self._repeatable_calls = repeatable_calls
        self._recorded, self._starts_ns, self._names = recorded, starts_ns, names
        self._spared = external | frozenset(recorded.clients)
        self._stores, self._client_timeout_ns = stores, client_timeout_ns
        self._steps_by_node: dict[str, list[Step]] = {}
        for step in recorded.steps:
            self._steps_by_node.setdefault(step.node, []).append(step)
        seen = [ns for timeouts in recorded.timeouts.values() for ns in timeouts if ns >= SECOND]
        self._slow_ns = min(seen, default=SECOND) * 3 // 2

    def at(self, place: Place) -> list[StepFault]:
        methods = {
            "request": self._at_request, "reply": self._at_reply, "file": self._at_file_call,
            "message": self._at_message, "write": self._at_write,
        }  # fmt: skip
        return list(methods[place.step.kind](place))

    # Real programs.

    def _at_request(self, place: Place) -> Iterator[StepFault]:
        step = place.step
        if step.node not in self._spared:
            yield self._crash("kill", step, step.node, "keep", f"crashes after {label_of(step)}{_before(place)}")
        phrase = f"the request {label_of(step)} of {self._names[step.node]} is lost"
        yield self._after("lost-request", step, {"connection": {"nodes": step.peer}}, MS, phrase)
        if self._is_awaited(step) and not place.repetition:
            yield self._repeated(step, {"connection": {"nodes": step.peer}}, MS, phrase)
        if self._is_awaited(step) and not place.repetition and step.http_paths and step.peer not in self._stores:
            refusal = {"http": {"nodes": step.peer, **VARIANTS["unavailable"], "from": step.node, "count": 1}}
            phrase = f"{self._names[step.peer]} answers {label_of(step)} with {_status_name(step, 503)}"
            if not step.lead_ns:
                yield self._repeated(step, refusal, 50 * MS, phrase)

    def _is_awaited(self, step: Step) -> bool:
        """Whether a server sends it while a recorded request waits for its reply, so that a retry repeats it."""
        is_during = any(call.t_ns < step.t_ns < call.ended_ns for call in self._repeatable_calls)
        return is_during and step.node not in self._spared

    def _repeated(self, step: Step, fault: YamlMapping, for_ns: int, phrase: str) -> StepFault:
        once = self._after("repeated-failure", step, fault, for_ns, f"{phrase} {REPETITIONS} times in a row")
        entry = {**once.entry, "times": REPETITIONS}
        return replace(once, entry=entry, node="", healed_ns=step.t_ns + _REPEATING_NS)  # a restart would refill pools

    def _at_reply(self, place: Place) -> Iterator[StepFault]:
        step, request = place.step, place.step.request
        callee, caller, label = step.node, step.peer, label_of(request or step)
        reply = f"the reply of {self._names[callee]} to {label}" if request else f"{label} from {self._names[callee]}"
        yield self._after("lost-reply", step, {"connection": {"nodes": caller}}, MS, f"{reply} is lost")
        if request is not None and self._start_of(request) == self._start_of(step):
            delay = {"connection": {"nodes": caller, "mode": "delay"}}
            for name, delay_ns in self._delays(caller):
                phrase = f"{reply} is {format_ns(delay_ns)} late"
                yield self._after(name, request, delay, step.t_ns - request.t_ns + delay_ns, phrase)
        elif caller not in self._spared:  # it has waited for work, so a crash after its request is too early
            yield self._crash("kill", step, caller, "keep", f"crashes while {reply} is on its way")
        if callee not in self._spared:
            yield self._crash("callee-restart", step, callee, "keep", f"restarts after its reply to {label}")
        if callee not in self._spared and (callee not in self._stores or step.may_commit):
            yield self._crash("power-cut", step, callee, "lose-unsynced", f"loses power after its reply to {label}")
        for asked in step.opens if callee not in self._stores else ():
            if asked.http_paths:
                yield from self._at_http_exchange(asked, step)

    def _at_http_exchange(self, request: Step, reply: Step) -> Iterator[StepFault]:
        """The servers of one system reach each other without a gateway."""
        caller, callee, is_client = request.node, reply.node, request.node in self._recorded.clients
        if not is_client and caller.rpartition("/")[0] == callee.rpartition("/")[0]:
            return
        variants = list(VARIANTS.items())
        if "grpc" in request.traits:  # many clients retry after only one of UNAVAILABLE and DEADLINE_EXCEEDED
            variants.append(("error-after-effect", VARIANTS["error-after-effect"] | {"status": 504}))
        for name, variant in variants:
            if (is_client and "from" in variant) or (name in _HTTP_NEEDS and _HTTP_NEEDS[name] not in request.traits):
                continue
            options = {"nodes": callee, **variant, "from": caller}
            for_ns = SECOND
            if name != "rate-limit":
                options["count"] = len(request.http_paths)
                for_ns += reply.t_ns - request.t_ns
            if name == "stalled-response":
                for_ns += max(delay_ns for _, delay_ns in self._delays(caller))
            status = _status_name(request, variant["status"]) if "status" in variant else ""
            phrase = _HTTP_PHRASES[name].format(callee=self._names[callee], request=label_of(request), status=status)
            if not (request.lead_ns and "status" in variant and "handled" not in variant):
                yield self._after(name, request, {"http": options}, for_ns, phrase)
            elif request.lead_ns < request.t_ns:  # a gateway refuses a request at its head, which precedes the step
                if "count" in options and request.http_paths[0].startswith("/"):
                    options["path"] = glob.escape(request.http_paths[0])
                yield self._timed(name, request, -request.lead_ns - 1, {"http": options}, for_ns, phrase)

    def _delays(self, caller: str) -> Iterator[tuple[str, int]]:
        """A slow reply outlasts the shortest timeout of any node, and a late one the longest of its caller."""
        yield "slow-reply", self._slow_ns
        own = [ns for ns in self._recorded.timeouts.get(caller, ()) if ns <= _TIMEOUT_NS_MAX]
        late_ns = max(own, default=min(self._client_timeout_ns, _TIMEOUT_NS_MAX)) + 500 * MS
        if late_ns > self._slow_ns:
            yield "late-reply", late_ns

    def _at_file_call(self, place: Place) -> Iterator[StepFault]:
        step, label = place.step, label_of(place.step)
        if step.node in self._spared | self._stores:
            return
        assert step.call is not None
        call = step.call.name
        who = self._names[step.node]
        yield self._crash("kill", step, step.node, "keep", f"crashes after {label}{_before(place)}")
        if call == "write":
            yield self._crash("power-cut", step, step.node, "torn", f"loses power, which tears {label}")
            yield self._crash(
                "power-cut", step, step.node, "reordered", f"loses power, and only a part of {label} reaches the disk"
            )
        else:
            yield self._crash("power-cut", step, step.node, "lose-unsynced", f"loses power after {label}")
        if call == "fsync":
            yield self._failing_sync(step)
        if call in ("write", "allocate"):
            full = {"disk": {"nodes": step.node, "full": "0B"}}
            yield self._timed("full-disk", step, -1, full, _FULL_NS, f"the disk of {who} is full at {label}")

    def _crash(self, name: str, step: Step, node: str, disk: str, what: str) -> StepFault:
        crash = {"crash": {"nodes": node, "disk": disk}}
        return self._after(name, step, crash, DOWN_NS, f"{self._names[node]} {what}", node)

    def _after(self, name: str, step: Step, fault: YamlMapping, for_ns: int, phrase: str, node: str = "") -> StepFault:
        from_ns = self._start_of(step)
        entry = {"after": self._trigger(step, from_ns), "for": show_exact_ns(for_ns), **fault}
        return StepFault(name, entry, phrase, node or self._server_of(step), from_ns, step.t_ns + for_ns)

    def _start_of(self, step: Step) -> int:
        return (0, *self._starts_ns)[bisect_right(self._starts_ns, step.t_ns)]

    def _trigger(self, step: Step, from_ns: int) -> object:
        steps = self._steps_by_node[step.node]
        first = bisect_left(steps, from_ns, key=lambda earlier: earlier.t_ns)
        own = steps[first : steps.index(step, first) + 1]
        awaited: AwaitedCall | AwaitedStep
        if step.call is not None:
            awaited = call = AwaitedCall(step.call.name, (step.node,))
            call.file = glob.escape(step.file)
            call.nth = sum(call.matches(earlier.call) for earlier in own if earlier.call is not None)
        else:
            awaited = sent = AwaitedStep(step.name, (step.node,))
            sent.kind = step.kind
            sent.to = (step.peer,)
            # Without a protocol, a trigger goes by the raw bytes, so it still fires when a later release decodes them.
            if any(other.peer == step.peer and other.access is not Access.UNDECODED for other in steps):
                sent.protocol = step.protocol
            sent.nth = sum(sent.matches(earlier) for earlier in own if earlier.peer == step.peer)
        awaited.from_ns = from_ns
        return dump_awaited(awaited)

    # Models. Their handlers take no time, so the time of a step identifies it.

    def _at_message(self, place: Place) -> Iterator[StepFault]:
        step, label = place.step, label_of(place.step)
        sender, receiver = self._names[step.node], self._names[step.peer]
        source, target = ("clients" if node in self._recorded.own_clients else node for node in (step.node, step.peer))
        hold = {"messages": step.name, "from": source, "to": target, "count": 1}
        message = f"{label} from {sender} to {receiver}"
        if step.node not in self._spared:
            kill = {"crash": {"nodes": step.node, "disk": "keep"}}
            yield self._timed("kill", step, 1, kill, DOWN_NS, f"{sender} crashes after it sends {label}")
            cut = {"crash": {"nodes": step.node, "disk": "lose-unsynced"}}
            yield self._timed("power-cut", step, 1, cut, DOWN_NS, f"{sender} loses power after it sends {label}")
        yield self._timed("lost-request", step, -1, {"hold": {**hold, "drop": True}}, MS, f"{message} is lost")
        late_ns = self._client_timeout_ns + 500 * MS
        yield self._timed("late-reply", step, -1, {"hold": hold}, late_ns, f"{message} is {format_ns(late_ns)} late")
        if step.peer not in self._spared:
            restart = {"crash": {"nodes": step.peer, "disk": "keep"}}
            phrase = f"{receiver} restarts while {label} from {sender} is on its way"
            yield self._timed("callee-restart", step, 1, restart, DOWN_NS, phrase, step.peer)

    def _at_write(self, place: Place) -> Iterator[StepFault]:
        step, label, who = place.step, label_of(place.step), self._names[place.step.node]
        if step.node in self._spared:
            return
        for name, disk, what in (("kill", "keep", "crashes during"), ("power-cut", "torn", "loses power during")):
            crash = {"crash": {"nodes": step.node, "disk": disk}}
            yield self._timed(name, step, -1, crash, DOWN_NS, f"{who} {what} {label}")
        yield self._failing_sync(step)

    # Faults that must be in place before their step.

    def _failing_sync(self, step: Step) -> StepFault:
        files = {} if step.file.endswith(("/", ".")) else {"files": glob.escape(step.file)}  # it names no directory
        fault = {"disk": {"nodes": step.node, **files, "failing-fsync": 1}}
        return self._timed("failing-fsync", step, -1, fault, MS, f"{label_of(step)} fails on {self._names[step.node]}")

    def _timed(
        self, name: str, step: Step, offset_ns: int, fault: YamlMapping, for_ns: int, phrase: str, node: str = ""
    ) -> StepFault:
        at_ns = step.t_ns + offset_ns
        entry = {"at": show_exact_ns(at_ns), "for": show_exact_ns(for_ns), **fault}
        return StepFault(name, entry, phrase, node or self._server_of(step), at_ns, at_ns + for_ns)

    def _server_of(self, step: Step) -> str:
        """Prefer the caller, which has had to cope with the fault."""
        nodes = (step.peer, step.node) if step.kind == "reply" else (step.node, step.peer)
        return next((node for node in nodes if node and node not in self._spared), "")


def _before(place: Place) -> str:
    return f" and before {label_of(place.following)}" if place.following is not None else ""


def _status_name(request: Step, status: int) -> str:
    return GRPC_CODES[grpc_code_for(status)][0] if "grpc" in request.traits else str(status)
