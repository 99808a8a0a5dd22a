"""Runs a client's method `verify` after the settle phase, and turns its outcome into a verdict."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sim.checks.check import Check, RunRecord, sees
from sim.checks.verdict import Verdict
from sim.programs.events import Verified, VerifyBegan, VerifyStack
from sim.programs.promises.assertion_identity import assertion_identity
from sim.programs.promises.client_class import read_client_class
from sim.world.message import Emitted
from sim.world.units import MS, format_ns

if TYPE_CHECKING:
    from sim.programs.promises.workload import WorkloadRunner
    from sim.world.node import Node

_POLL_INTERVAL = 20 * MS


def verify_on(node: "Node", timeout_ns: int) -> Iterator[int]:
    """The epilogue of a run: wait for the pending operations, then run `verify` in a new process on a client node."""
    world = node._world
    deadline = world.now + timeout_ns
    while world.now <= deadline and any(row.outcome is None for row in world.operations.rows):
        yield world.now + _POLL_INTERVAL
    deadline, started = world.now + world.setting.programs.verify_ns_max, None
    while world.now < deadline and not (started is not None and started.has_verified):
        actor: WorkloadRunner | None = node.actor  # type: ignore[assignment]
        if started is None and actor is not None and node.booted:
            if not actor.has_started:  # a system that it waits for was never ready
                return
            started = actor
            world.record_event(node, VerifyBegan(world.setting.programs.verify_ns_max))
            world.at(world.now, actor.start_verifying)
        yield world.now + _POLL_INTERVAL


class Verify(Check):
    """No `assert` fails in the client's method `verify`, which runs after the settle phase."""

    name = "verify"

    def __init__(self, client: str) -> None:
        self._is_defined = bool(client) and read_client_class(client).verifies
        self._limit_ns: int | None = None
        self._stack: tuple[str, ...] = ()
        self._outcome: Emitted[Verified] | None = None

    @sees(VerifyBegan)
    def on_began(self, emitted: Emitted[VerifyBegan]) -> None:
        self._limit_ns = emitted.event.limit_ns

    @sees(VerifyStack)
    def on_stack(self, emitted: Emitted[VerifyStack]) -> None:
        self._stack = emitted.event.places

    @sees(Verified)
    def on_verified(self, emitted: Emitted[Verified]) -> None:
        self._outcome = emitted

    def verdicts(self, record: RunRecord) -> Iterator[Verdict]:
        if self._is_defined:
            yield self.conclude(record)

    def conclude(self, record: RunRecord) -> Verdict:
        if self._outcome is None:
            why = "it did not start"
            if self._limit_ns is not None:
                why = f"it did not return within {format_ns(self._limit_ns)}; `limits: {{verify: TIME}}` allows more"
            return Verdict(self.name, "unknown", why if record.clients else "it needs a workload with a client")
        event = self._outcome.event
        detail = f"{event.place}: {event.text}" if event.place else event.text
        if event.outcome == "fail":
            return Verdict(
                self.name, "fail", detail, at_ns=self._outcome.t_ns, because=event.values,
                evidence=(self._outcome.record,), variant=event.place,
                identity=assertion_identity(self._stack or (event.place,), event.text),
            )  # fmt: skip
        return Verdict(self.name, "pass" if event.outcome == "pass" else "unknown", detail)
