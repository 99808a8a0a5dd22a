"""The simulator's half of a client class: it hands out the workload's steps, and records their outcomes.

The other half is `python/child/clients`, which runs in the client's process on either kind of node.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from sim.output.error_text import without_colours
from sim.programs.events import Verified, VerifyStack
from sim.programs.machine.machine import Machine
from sim.programs.promises.client_class import read_client_class
from sim.programs.promises.verification import verify_on
from sim.programs.supervised import Supervised
from sim.world.operations import Operation
from sim.world.script import Script, Step
from sim.world.timer import Timer
from sim.world.units import MS, SECOND

_PROBE_GAP_MAX, _PROBE_GAP_AFTER_TIMEOUT_MAX = 1 * SECOND, 20 * SECOND
_LAST_ROUND, _LAST_ROUND_PROBES = 2 * SECOND, 100
"""Some systems recover by requests and not by time, as a pool does that has stale connections."""
_ABANDONED_CALLS_MAX = 1
_FOR_SERVERS = "run this program with `command:` instead of `main:`"


def advice_for_client(text: str) -> str:
    """Adapt a message of `main:` that would advise `command:`."""
    return text.replace(_FOR_SERVERS, "add `client_as: command` to the parameters of the client's system")


class WorkloadRunner(Supervised):
    """A program that can record operations. With a `script` it is a client, and `entry_point` names its class."""

    _wait_timer: Timer

    def _prepare_workload(self, entry_point: str, script: Script | None) -> None:
        self.entry_point, self.script = entry_point, script
        self.has_verified = self._is_verifying = False
        self.last_errors: dict[str, str] = {}
        """By verb, what its latest call that did not succeed has raised."""
        self._operations: dict[int, Operation] = {}
        self._steps: Iterator[Step] | None = None
        self._mix = {} if script is None else dict(script.mix)  # `_steps` draws from it, and `probe` changes it
        self._due_step: tuple[Any, ...] = ()
        self._is_parked = False  # whether a step is due, but the run's duration is over
        self._probing_since_ns: int | None = None
        self._probe_until_ns: int | None = None
        self._verbs_answered: set[str] = set()  # while it probes
        self._has_timed_out = False  # the last operation
        self._abandoned_calls = 0  # those of this process that have timed out

    def on_start(self) -> None:
        script, node = self.script, self._node
        if script is not None and node.system not in node._world.epilogues:
            found = read_client_class(self.entry_point)
            if found.misspelt:
                node._world.notes["hooks"] = f"{self.entry_point}: {found.misspelt}"
            node._world.epilogues[node.system] = verify_on(node, script.timeout_ns) if found.verifies else iter(())
            if found.has_helper_verify:
                node._world.notes["verify"] = (
                    f"{self.entry_point}.verify takes no `history`, so it is not used as a check"
                )
        super().on_start()

    def _begin_workload(self) -> dict[str, Callable[..., Any]]:
        """Prepare for a new process, and return the calls that it may make."""
        if self.script is not None and self._steps is None:
            used = len(self.script.taken)  # before the node restarted
            self._steps = replace(self.script, mix=self._mix).steps(self.random.child("script"), serial=used)
        self._operation_timer = self.timer(self.next_operation)
        return {
            "call": self._record_call,
            "return": self._record_return,
            "raised": self._note_error,
            "rejected": self.last_errors.__setitem__,
            "note": self._node._world.notes.setdefault,
            "next operation": self._schedule_operation,
            "verified": self._record_verified,
            "received": self._received,
        }

    def _task(self) -> dict[str, Any]:
        """Return what a new process must know to play its role."""
        script = self.script
        return {
            "role": "server" if script is None else "verify" if self._is_verifying else "client",
            "program": self.entry_point,
            "history": self._history() if self._is_verifying else (),
            "verbs": self._verbs_of_all_clients() if self._is_verifying else (),
            "verifies": script is not None and read_client_class(self.entry_point).verifies,
            "draw_seed": self._node._world.stream("programs", "arguments").word(),
            "timeout": 0 if script is None else script.timeout_ns,
        }

    # After the run's duration.

    def start_verifying(self) -> None:
        """Replace the client's process with one that calls `verify`."""
        self._replace_process("verify")

    def _end_verifying(self, location: str, reason: str) -> None:
        self.kill()
        self.machine.close_all()
        if not self.has_verified:
            self._record_verified("error", location, f"it did not finish: {reason}", [])

    def probe(self, until_ns: int | None = None) -> None:
        """Go on with the workload, ever more slowly, to see whether the system answers again.

        All verbs become equally likely, so that a rare one gets its chance too. If the wait's end is given,
        the pauses grow without a cap. They begin anew when another verb succeeds, and shortly before that end.
        """
        self._probe_until_ns = until_ns
        if self._probing_since_ns is None and self.has_started:
            self._probing_since_ns = self._node._world.now
            self._mix.update({verb: min(weight, 1) for verb, weight in self._mix.items()})
            if self._is_verifying:
                self._replace_process("probe")
            elif self._is_parked or self._operation_timer.active:
                self._operation_timer.reset(0)

    def stop_probing(self) -> None:
        self._probing_since_ns = None

    def _replace_process(self, purpose: str) -> None:
        self.end_line()
        self.kill()
        self.machine.close_all()
        self._wait_timer.cancel()
        self._operation_timer.cancel()
        self._pending_events.clear()
        self._abandoned_calls = 0
        self._is_verifying, self._stream_name, self._is_parked = purpose == "verify", purpose, False
        self._start()

    # Steps.

    def _schedule_operation(self, handle: int) -> None:
        """Schedule the client's next operation, or send None if the workload is finished."""
        world = self._node._world
        if self._probing_since_ns is not None and self._abandoned_calls > _ABANDONED_CALLS_MAX:
            world.at(world.now, self._shed_abandoned_calls)
            return
        step = next(self._steps or iter(()), None)
        if step is None or self.script is None:
            self.notify((handle, "step", None))
            return
        self._due_step = (handle, "step", (step.verb, step.key, step.arg))
        self.script.not_begun.add(len(self.script.taken) - 1)
        age = world.now - world.origin if self.script.has_resumed() else self.clock.elapsed() - self._started_at
        wait = step.wait_ns if step.at_ns is None else step.at_ns - world.origin - age
        if self._probing_since_ns is not None:
            wait = self._probe_gap_ns(self._probing_since_ns)
        self._operation_timer.reset(max(0, wait))

    def _probe_gap_ns(self, since_ns: int) -> int:
        now = self._node._world.now
        if self._probe_until_ns is None:
            gap_max = _PROBE_GAP_AFTER_TIMEOUT_MAX if self._has_timed_out else _PROBE_GAP_MAX
            return min(10 * MS + (now - since_ns) // 4, gap_max)
        assert self.script is not None
        last_round_ns = self._probe_until_ns - _LAST_ROUND - self.script.timeout_ns
        if now >= last_round_ns:
            clients = sum(
                node.is_client and node.system == self._node.system for node in self._node._world.nodes.values()
            )
            return clients * _LAST_ROUND // _LAST_ROUND_PROBES if now < last_round_ns + _LAST_ROUND else _PROBE_GAP_MAX
        return min(10 * MS + (now - since_ns) // 2, last_round_ns - now)

    def _shed_abandoned_calls(self) -> None:
        """A call that has timed out may go on retrying. Together, such calls could keep a system from recovering."""
        if self._node.actor is self and not self._is_verifying:
            self._replace_process(f"probe {self._node._world.now}")

    def next_operation(self) -> None:
        """Deliver the scheduled operation. Do not rename this method: traces record its name."""
        self._is_parked = self._node._world.in_epilogue and self._probing_since_ns is None
        if not self._is_parked and self.script is not None:
            self.script.not_begun.discard(len(self.script.taken) - 1)
            self.notify(self._due_step)

    # The history.

    def _abandon_operations(self) -> None:
        for operation in self._operations.values():
            operation.unknown()
        self._operations.clear()

    def _record_call(self, operation_id: int, f: str, key: object, arg: object) -> None:
        self._operations[operation_id] = self.operation(f, key=key, arg=arg)

    def _record_return(self, operation_id: int, outcome: str, result: object) -> None:
        operation = self._operations.pop(operation_id)
        waited_ns = self._node._world.now - operation._row.call_ns
        self._has_timed_out = self.script is not None and waited_ns >= self.script.timeout_ns * 99 // 100
        self._abandoned_calls += self._has_timed_out
        if outcome == "ok":
            operation.ok(result)
            is_backing_off = self._probing_since_ns is not None and self._probe_until_ns is not None
            if is_backing_off and operation._row.f not in self._verbs_answered:
                self._verbs_answered.add(operation._row.f)
                self._probing_since_ns = self._node._world.now
            self._node._world.notes.pop(f"errors of {self._node.system} {operation._row.f}", None)
        else:
            getattr(operation, outcome)()

    def _note_error(self, verb: str, error: str, is_assert: bool) -> None:
        """Point to mistakes in a client, which otherwise show only as unknown outcomes."""
        world, system = self._node._world, self._node.system
        error = self.last_errors[verb] = without_colours(error)
        if is_assert:
            advice = "that is an unknown outcome, and a violation only in `verify`"
            world.notes.setdefault(f"asserts of {system} {verb}", f"{verb} raised {error}; {advice}")
            return
        subject, rows = f"errors of {system} {verb}", world.operations.rows
        if subject not in world.notes and not any(row.f == verb and row.outcome == "ok" for row in rows):
            world.notes[subject] = f"{verb} never succeeded; it first raised {error}"

    def _verbs_of_all_clients(self) -> list[str]:
        actors = [node.actor for node in self._node._world.nodes.values() if node.is_client]
        programs = {actor.entry_point for actor in actors if isinstance(actor, WorkloadRunner)}
        return sorted({verb for program in programs for verb in read_client_class(program).verbs})

    def _history(self) -> list[tuple[object, ...]]:
        return [
            (row.client, row.f, row.key, row.arg, row.outcome or "unknown", row.result, row.call_ns / SECOND,
             None if row.ret_ns is None else row.ret_ns / SECOND)
            for row in self._node._world.operations.rows
            if self._node._world.nodes[row.client].machine is not None  # not the clients of models
        ]  # fmt: skip

    def _received(self) -> tuple[list[str], list[tuple[object, ...]]]:
        """Return the systems that keep records of their requests, and those records."""
        world = self._node._world
        machines = (node.machine for node in world.nodes.values() if isinstance(node.machine, Machine))
        systems = {machine.node.system for machine in machines if machine.gateway.keeps_records}
        return sorted(systems), list(map(tuple, world.received))

    def _record_verified(
        self, outcome: str, place: str, text: str, values: list[str], stack: Sequence[str] = ()
    ) -> None:
        self.has_verified = True
        if stack:
            self._node._world.record_event(self._node, VerifyStack(tuple(stack)))
        self.emit(Verified(outcome, place, text, tuple(values)), at_once=True)
