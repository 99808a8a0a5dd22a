"""The check `recovery`: when all faults are healed, real programs become ready again, and operations succeed again.

A slow recovery is no violation, so the run goes on until all is well or a limit has passed. Meanwhile the clients go on
with their workload at a low rate.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import takewhile
from typing import TYPE_CHECKING, Final, NamedTuple

from sim.checks.timeline import FaultSpan
from sim.checks.verdict import Verdict, nothing_judged
from sim.output.error_text import error_gist, last_error
from sim.programs.health import AT_ONCE, Health
from sim.programs.promises.crash_loops import CrashLoop
from sim.programs.promises.server_errors import FrequentError, frequent_errors
from sim.programs.promises.workload import WorkloadRunner
from sim.programs.startup import (
    POLL_INTERVAL,
    back_off,
    condition_of,
    has_ended,
    health_of_servers,
    keeps_exiting,
    waits_for_others,
)
from sim.programs.supervised import Supervised
from sim.world.operations import OperationRow
from sim.world.script import Script
from sim.world.units import MS, SECOND, format_count, format_ns

if TYPE_CHECKING:
    from sim.world.node import Node
    from sim.world.world import World

NAME: Final = "recovery"
_STARTED_WELL = 10 * SECOND
"""How long a restarted program must stay up if nothing else shows that it works. Docker's restart policy takes 10 s."""
_ERRORS_MAX = 3
_TIMEOUTS_MIN = 3
"""The wait lasts this many timeouts at least. A call from before the healing may use up the first."""
_REJECTED = "rejected"
"""The variant of a verb that only raises, while others succeed or as it does without faults. That gets a note."""
_WRITES = ("put", "append", "add", "enqueue", "txn")
"""The verbs of the data types that a working system does not reject."""


class _Problem(NamedTuple):
    """`variant` is "" if the problem may be the system's right behaviour. Waiting cannot end a final one."""

    subject: str
    text: str
    variant: str
    is_final: bool = False
    rejections: frozenset[tuple[str, str]] = frozenset()
    """Each verb with its last error, if these operations raise and none times out."""
    error: str = ""
    """What the last operation raised."""


class Recovery:
    """Waits for and judges the systems of real programs. `scripts` holds the workloads of each of them."""

    def __init__(
        self,
        world: "World",
        scripts: Mapping[str, Sequence[Script]],
        faults: Sequence[FaultSpan],
        limit_ns: int,
        *,
        backs_off: bool = False,
        with_majority: bool = False,
        judges_operations: bool = True,
    ) -> None:
        self._judges_operations = judges_operations
        self._backs_off, self._with_majority = backs_off, with_majority
        self._loops: dict[str, CrashLoop] = {}
        self._world, self._scripts, self._faults = world, scripts, faults
        self._timeouts_ns = {script.client: script.timeout_ns for own in scripts.values() for script in own}
        self._limit_ns = max(limit_ns, _TIMEOUTS_MIN * max(self._timeouts_ns.values(), default=0))
        self._healed_ns = max((fault.until_ns or fault.since_ns for fault in faults), default=0)
        self._problems: list[_Problem] = []
        self._began_ns = self._waited_until_ns = world.now

    def _servers(self) -> "dict[Node, Health]":
        return {
            node: health
            for node, health in health_of_servers(self._world).items()
            if node.system in self._scripts and not (self._with_majority and node.crash_faults)
        }

    def _rows(self, system: str) -> list[OperationRow]:
        nodes = self._world.nodes
        return [row for row in self._world.operations.rows if nodes[row.client].system == system and row.outcome]

    def _clients(self, system: str) -> list[WorkloadRunner]:
        actors = (self._world.nodes[script.client].actor for script in self._scripts[system])
        return [actor for actor in actors if isinstance(actor, WorkloadRunner)]

    def _continued_scripts(self, system: str) -> list[Script]:
        """Return the workloads that have further operations, and a client to call them."""
        nodes = self._world.nodes
        return [one for one in self._scripts[system] if _goes_on(one) and not nodes[one.client].crash_faults]

    def never_worked(self) -> list[str]:
        """Return the servers that have never worked, and the systems of whose operations none has succeeded."""
        servers = [
            node.name
            for node, health in self._servers().items()
            if not health.has_worked and (health.failures or not _is_ready(node))
        ]
        return servers + [
            system
            for system in self._scripts
            if (rows := self._rows(system)) and not any(row.outcome == "ok" for row in rows)
        ]

    def any_lacks_a_sign(self, subjects: Sequence[str]) -> bool:
        return any(node.name in subjects and not health.awaited_sign for node, health in self._servers().items())

    def all_work(self, subjects: Sequence[str]) -> bool:
        """Whether each of these servers has worked, and each of these systems has answered an operation."""
        servers = [node.name for node, health in self._servers().items() if health.has_worked]
        systems = [system for system in self._scripts if any(row.outcome == "ok" for row in self._rows(system))]
        return set(subjects) <= {*servers, *systems}

    def verdict_on_broken(self, subjects: Sequence[str]) -> Verdict | None:
        """Judge a run with parts that do not work even without faults. Clients without answers are left to others."""
        servers = sorted((node for node in self._servers() if node.name in subjects), key=waits_for_others)
        if not servers:
            return None
        detail = f"{servers[0].name} does not work even without faults: it {condition_of(servers[0])}"
        return Verdict(NAME, "unknown", detail, "liveness")

    def _gone_for_good(self) -> list[str]:
        """Return the nodes that a fault keeps down, if nothing is promised without them."""
        servers = [node for node in self._world.nodes.values() if not node.is_client]
        gone = [node for node in servers if node.crash_faults]
        sizes, losses = Counter(node.system for node in servers), Counter(node.system for node in gone)
        if self._with_majority and all(2 * lost < sizes[system] for system, lost in losses.items()):
            return []
        return [node.name for node in gone]

    def wait(self) -> Iterator[int]:
        """Yield times to run until, for as long as something has not recovered and still may."""
        world = self._world
        began = self._began_ns = world.now
        if self._gone_for_good():
            return
        back_off(world, enabled=True)
        incarnations = {node: node.incarnation for node in self._servers()}
        if self._backs_off:
            self._loops = {node.name: CrashLoop(node, began + self._limit_ns) for node in self._servers()}
        while self._look(is_last=world.now >= began + self._limit_ns) or self._awaits_only_uptime(incarnations):
            is_on_trial = any(loop.is_on_trial for loop in self._loops.values())
            yield world.now + max(POLL_INTERVAL, 0 if is_on_trial else (world.now - began) // 50 // MS * MS)
        for loop in self._loops.values():
            loop.end_trial()
        back_off(world, enabled=False)
        for system in self._scripts:
            for client in self._clients(system):
                client.stop_probing()
        self._waited_until_ns = world.now

    def _look(self, *, is_last: bool) -> bool:
        """Update the problems, and return whether to go on waiting. Clients work while their system has one."""
        for loop in self._loops.values():
            loop.look()
            if delay_ns := loop.take_delay_ns():
                self._limit_ns, is_last = self._limit_ns + delay_ns, False
        servers = sorted(self._servers().items(), key=lambda item: waits_for_others(item[0]))
        self._problems = list(filter(None, (self._server_problem(*item, is_last=is_last) for item in servers)))
        for system in self._scripts:
            problem = self._operation_problem(system) if self._judges_operations else None
            self._problems += filter(None, [problem])
            for client in self._clients(system):
                if problem is not None and client.script is not None and _goes_on(client.script):
                    client.probe(self._began_ns + self._limit_ns if self._backs_off else None)
                else:
                    client.stop_probing()
        is_blocked = any(has_ended(node) and not _is_ready(node) and not health.has_worked for node, health in servers)
        is_blocked |= any(loop.is_hopeless for loop in self._loops.values())
        return not (is_last or is_blocked or all(problem.is_final for problem in self._problems))

    def _awaits_only_uptime(self, incarnations: "Mapping[Node, int]") -> bool:
        """A server that was ready in time may show beyond the limit that it stays up, unless it exits in a loop."""
        if any(loop.is_hopeless for loop in self._loops.values()):
            return False
        limit_ns = self._began_ns + self._limit_ns
        timely = {
            node.name
            for node, first in incarnations.items()
            if isinstance(actor := node.actor, Supervised) and not actor.has_ended
            if actor.ready_ns is not None and actor.ready_ns <= limit_ns
            if node.incarnation - first <= 1 or self._outlives_last_start(actor)
        }
        troubles = self._troubles()
        return bool(troubles) and all(one.variant == "exits" and one.subject in timely for one in troubles)

    def _outlives_last_start(self, actor: Supervised) -> bool:
        last, up_ns = actor.machine.health.last_exit, self._world.now - (actor.ready_ns or 0)
        return last is None or last.ready_ns is None or up_ns > last.at_ns - last.ready_ns

    def _server_problem(self, node: "Node", health: Health, *, is_last: bool) -> _Problem | None:
        actor, last = node.actor, health.last_exit
        if isinstance(actor, Supervised) and actor.has_ended:
            if health.has_succeeded and (actor.supervisor == "never" or actor.is_job):
                return None
            is_killed = self._has_been_signalled(node, actor)
            if health.has_succeeded and _is_ready(node) and not is_killed:
                return None
            assert last is not None
            if is_killed or last.at_ns <= self._healed_ns or (last.incarnation == 1 and health.has_worked):
                return _Problem(node.name, condition_of(node), "", is_final=True)  # the scenario asks for no restart
        elif self._has_stayed_up(node, health, is_last=is_last):
            return None
        if any(node.name in fault.damaged for fault in self._faults):
            text = f"{condition_of(node)}; a fault has damaged its disk, so it may be right not to start"
            return _Problem(node.name, text, "", is_final=True)
        variant = "exits" if keeps_exiting(node) else "not-ready"
        if node.name in self._loops and self._loops[node.name].is_hopeless:
            reason = "its restarts change no file, contact no node, and also fail later, so the wait ended early"
            return _Problem(node.name, f"{condition_of(node)}; {reason}", variant, is_final=True)
        return _Problem(node.name, condition_of(node), variant, is_final=has_ended(node))

    def _has_been_signalled(self, node: "Node", actor: Supervised) -> bool:
        """Whether a `kill` has hit this incarnation. After SIGTERM a sound server ends with status 0."""
        kills = (fault for fault in self._faults if fault.kind == "kill" and node.name in fault.targets)
        return actor.started_ns is not None and any(fault.since_ns >= actor.started_ns for fault in kills)

    def _has_stayed_up(self, node: "Node", health: Health, *, is_last: bool) -> bool:
        """Whether it is ready, and has been so for long enough not to be in a loop of crashes."""
        actor, last = node.actor, health.last_exit
        if node.name in self._loops and self._loops[node.name].is_on_trial:
            return False
        if last is not None and not last.is_failure and (last.ready_ns or 0) >= self._began_ns:
            return True  # it has been ready during the wait, and ends and is restarted by design
        if not isinstance(actor, Supervised) or actor.ready_ns is None:
            return False
        has_failed_lately = last is not None and last.is_failure and node.incarnation - last.incarnation <= 1
        if node.incarnation == 1 or (is_last and not has_failed_lately):
            return True
        has_evidence = bool(actor.awaited_sign or self._scripts[node.system])
        needed_ns = AT_ONCE if has_evidence and not has_failed_lately else _STARTED_WELL
        return self._world.now - actor.ready_ns >= needed_ns

    def _operation_problem(self, system: str) -> _Problem | None:
        """Some operation must succeed after the last fault, and so must each verb that once did and last did not."""
        rows, scripts = self._rows(system), self._continued_scripts(system)
        since = [row for row in rows if row.call_ns >= self._healed_ns]
        if not any(row.outcome == "ok" for row in since):
            what = f"the {format_count(len(since), 'operation')} since"
            if scripts:
                return self._unanswered(system, what, since, "no-answers" if since else "")
            if any(row.call_ns >= self._healed_ns + AT_ONCE for row in since):
                problem = self._unanswered(system, what, since, "")
                return problem._replace(text=f"{problem.text}; the workload has no further operations", is_final=True)
            return None
        verbs = {verb for script in scripts for verb, weight in script.mix.items() if weight}
        for verb in dict.fromkeys(row.f for row in rows if row.outcome == "ok" and row.f in verbs):
            tries = [row for row in since if row.f == verb] or [row for row in rows if row.f == verb][-1:]
            if all(row.outcome == "unknown" for row in tries):
                # An exception may be a service's right answer, such as "sold out". A timeout is none.
                is_due = tries[-1].call_ns >= self._healed_ns and (verb in _WRITES or self._is_timeout(tries[-1]))
                what = f"the last {format_count(len(tries), 'call')} of {verb}"
                return self._unanswered(system, what, tries, "no-answers" if is_due else _REJECTED)
        if scripts and (hung := [*takewhile(self._is_timeout, reversed(since))][::-1]):
            return self._unanswered(system, f"the last {format_count(len(hung), 'operation')}", hung, "no-answers")
        return None

    def _is_timeout(self, row: OperationRow) -> bool:
        return (row.given_up_ns or 0) - row.call_ns >= self._timeouts_ns[row.client] * 99 // 100

    def _unanswered(self, system: str, what: str, rows: Sequence[OperationRow], variant: str) -> _Problem:
        error = self._error_of(rows[-1]) if rows else ""
        text = f"has answered none of {what}" + (error and f"; the last raised {error}")
        latest = {row.f: row for row in rows}.values()
        rejections = frozenset((row.f, self._error_of(row)) for row in latest if not self._is_timeout(row))
        rejections = rejections if len(rejections) == len(latest) else frozenset()
        return _Problem(system, text, variant, rejections=rejections, error=error)

    def _error_of(self, row: OperationRow) -> str:
        """Return what a client's latest call of a verb raised."""
        client = self._world.nodes[row.client].actor
        errors = client.last_errors if isinstance(client, WorkloadRunner) else {}
        return errors.get(row.f, "")

    # Rejections that are a service's right answer.

    def has_only_rejections(self) -> bool:
        """Whether all that stands against a pass is that operations raise."""
        troubles = self._troubles()
        return bool(troubles) and all(problem.rejections for problem in troubles)

    def compare_with(self, calm: "Recovery") -> None:
        """Accept the rejections with which a run without faults ends too. The faults have not caused them."""
        usual = {problem.subject: problem.rejections for problem in calm._problems}
        self._problems = [
            problem._replace(text=f"{problem.text}, as in a run without faults", variant=_REJECTED)
            if problem.rejections and problem.rejections <= usual.get(problem.subject, frozenset())
            else problem
            for problem in self._problems
        ]

    # The verdict.

    def _troubles(self) -> list[_Problem]:
        """Return the problems that stand against a pass."""
        problems = (problem for problem in self._problems if problem.variant != _REJECTED)
        return [problem for problem in problems if problem.variant or problem.subject in self._scripts]

    def notes(self) -> list[tuple[str, str]]:
        """Return (kind, note) for each problem that may be the system's right behaviour."""
        doubtful = (problem for problem in self._problems if problem.variant in ("", _REJECTED))
        return [(f"recovery of {problem.subject}", f"{problem.subject} {problem.text}") for problem in doubtful]

    def awaited(self) -> Iterator[str]:
        """Say why an unfinished wait was still going on."""
        for problem in self._troubles()[:1]:
            yield f"it was waiting for recovery, since {problem.subject} {problem.text}"
            yield from self._remedies() or ["`recovery: {within: TIME}` shortens that wait"]

    def verdict(self) -> Verdict | None:
        """Judge what `wait` has found. Returns None if there was nothing to recover from."""
        if gone := self._gone_for_good():
            return nothing_judged(NAME, f"a fault keeps {', '.join(gone)} down", "liveness")
        troubles, unsure = self._troubles(), [problem for problem in self._problems if not problem.variant]
        when = f"faults ended at {format_ns(self._healed_ns)}" if self._faults else "there was no fault"
        if down := [name for name, node in self._world.nodes.items() if node.crash_faults and not node.is_client]:
            when = f"only {', '.join(down)} stays down" if len(down) == 1 else f"only {', '.join(down)} stay down"
        if not troubles:
            return self._success(when, has_excuses=bool(unsure))
        first, *others = (f"{one.subject} {one.text}" for one in dict.fromkeys((*troubles, *unsure)))
        detail = f"{when}, but at {format_ns(self._waited_until_ns)} {first}"
        errors = self._server_errors(troubles[0].subject) if troubles[0].subject in self._scripts else []
        detail += "".join(f"; {error.describe()}" for error in errors[:1])
        others += [error.describe() for error in errors[1:_ERRORS_MAX]]
        if unsure:
            advice = "`recovery: {required: false}` says that this is expected"
            return Verdict(NAME, "unknown", detail, "liveness", because=(*others, advice))
        advice = f"`recovery: {{within: TIME}}` waits longer than {format_ns(self._limit_ns)}"
        if any(loop.is_hopeless for loop in self._loops.values()):
            others.append("`recovery: {back_off: false}` restarts it until the wait's limit")
        return Verdict(
            NAME, "fail", detail, "liveness", at_ns=self._waited_until_ns, variant=troubles[0].variant,
            because=(*others, *(self._remedies() or ([advice] if not troubles[0].is_final else []))),
            identity=self._identity(troubles[0], errors),
        )  # fmt: skip

    def _server_errors(self, system: str) -> list[FrequentError]:
        """Return the most frequent error of each system since the healing, that of `system` first."""
        errors = frequent_errors(self._world, self._healed_ns, min((one.since_ns for one in self._faults), default=0))
        return sorted(errors, key=lambda error: error.system != system)

    def _identity(self, problem: _Problem, errors: Sequence[FrequentError]) -> str:
        """Name the system, how it fails, and its error message."""
        if problem.subject in self._scripts:
            own = (error.line for error in errors if error.system == problem.subject)
            message = next(own, problem.error)
            return ": ".join(filter(None, (f"{problem.subject} {problem.variant}", error_gist(message))))
        node = self._world.nodes[problem.subject]
        last = self._servers()[node].last_exit
        output = node.actor.output() if isinstance(node.actor, Supervised) else []
        message = f"{last.how}, {last.error}" if last and problem.variant == "exits" else last_error(output)
        return ": ".join(filter(None, (f"{node.system} {problem.variant}", error_gist(message))))

    def _remedies(self) -> list[str]:
        down = {problem.subject for problem in self._problems if problem.variant == "exits"}
        exits = (health.last_exit for node, health in self._servers().items() if node.name in down)
        return [*dict.fromkeys(last.remedy for last in exits if last is not None and last.remedy)]

    def _success(self, when: str, *, has_excuses: bool) -> Verdict | None:
        """That a program merely runs is too little to let a run pass."""
        if has_excuses:
            return nothing_judged(NAME, "a server is down, which the scenario's faults or settings explain", "liveness")
        has_signs = any(health.awaited_sign for health in self._servers().values())
        rows = (row for system in self._scripts for row in self._rows(system))
        has_answers = any(row.outcome == "ok" and row.call_ns >= self._healed_ns for row in rows)
        if not self._faults or not (has_signs or has_answers):
            return None
        return Verdict(
            NAME, "pass", f"{when}, and everything had recovered by {format_ns(self._waited_until_ns)}", "liveness"
        )


def _is_ready(node: "Node") -> bool:
    return isinstance(node.actor, Supervised) and node.actor.ready_ns is not None


def _goes_on(script: Script) -> bool:
    return script.literal is None and script.until_ns is None
