"""Sends recorded requests one after the other, and judges what they have left.

The replay pauses after the request that meets the first fault, so that no later request can hide the damage. When the
system has recovered and been quiet for a while, the stores must hold what they hold without faults, before or after
that request. A difference gets time to be repaired. Then the replay goes on, to see whether the service works.

The procedures are generators, which outlive the client's process. They yield a time to wait in ns, or a job.
"""

import re
import sqlite3
from collections import Counter
from collections.abc import Generator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final, NamedTuple
from urllib.parse import quote, urlsplit

from sim.model import System
from sim.programs.machine.addresses import hostname
from sim.programs.machine.machine import Machine
from sim.programs.python.child.clients.rows import Tables
from sim.programs.supervised import Supervised
from sim.recorded.client import Job, RecordedClient, RequestsJudged
from sim.recorded.files import LOCAL_HOSTS, Recording, Reply, Request, read_recording
from sim.recorded.footprints import Baseline, Observation
from sim.recorded.session import MissingValue, Session
from sim.recorded.shapes import is_success, shape_of
from sim.recorded.stores import find_stores, read_sqlite
from sim.scenario.deployment import REQUEST_CHECKS, client_names, server_names
from sim.scenario.roles import roles_of
from sim.scenario.schema import RequestsEntry, Scenario, WorkloadEntry
from sim.steps.watcher import Step, watcher_of
from sim.world.node import Node
from sim.world.units import MS, SECOND, format_count, format_ns
from sim.world.world import World

FIRST_REQUEST_NS: Final = 500 * MS
NOTE_PREFIX: Final = "recorded requests: "
"""How the subjects of its notes begin."""
_EPILOGUE = "recorded requests"
_POLL_NS = 100 * MS
_TIMEOUT_NS = 60 * SECOND
_TIMED_OUT = "no answer"
_PROBES_MAX = 3
_ONLY_READS = re.compile(
    r"(?i)/_?(token|login|introspect|search|query|validate|embed|embeddings|completions|responses|rerank)/?$"
)
"""Paths that take a POST, but to which a client may safely repeat it."""
_ALL_OR_NOTHING, _NO_DOUBLE_EFFECT, _ENDS, _HEALTHY = REQUEST_CHECKS

Procedure = Generator[int | Job, Any, Any]


class _Answer(NamedTuple):
    """`error` says why there is no reply."""

    reply: Reply | None
    error: str = ""


class _CannotReplay(Exception):
    """The message says what the user can do about it."""


def put_replay(system: System[Any], scenario: Scenario) -> None:
    """Put the client on its node, in place of the one that the model may have."""
    _, options = _workload_of(scenario)
    system.inputs.append(lambda: _files_of(read_recording(options.file, system.folders)))
    kinds = sorted({store.kind for own in find_stores(scenario, options.stores).values() for store in own})

    def on_boot(client: RecordedClient) -> None:
        world = client._node._world
        (replay_of(world) or Replay(world, scenario, system.folders)).start()

    system.client(system.scripts[0].client, partial(RecordedClient, tuple(kinds), on_boot))


def _files_of(recording: Recording) -> list[str]:
    return [recording.path, *recording.included]


def _workload_of(scenario: Scenario) -> tuple[WorkloadEntry, RequestsEntry]:
    return next((entry, entry.requests) for entry in scenario.workload if entry.requests is not None)


def replay_of(world: World) -> "Replay | None":
    found = world.epilogues.get(_EPILOGUE)
    return found if isinstance(found, Replay) else None


class Replay:
    """The recorded workload of one run. It is also the run's epilogue.

    With `observes_for_ns`, it judges nothing, but fills `observation`, and waits that long after each change. With
    `is_brisk` too, it keeps the pace of a judged run, and observes only the final state.
    """

    def __init__(
        self,
        world: World,
        scenario: Scenario,
        folders: Sequence[str],
        observes_for_ns: int = 0,
        *,
        is_brisk: bool = False,
    ) -> None:
        entry, self.options = _workload_of(scenario)
        self._world, self._scenario = world, scenario
        self._system = entry.system or next(iter(scenario.systems))
        self._node = world.nodes[client_names(scenario)[0]]
        self._timeout_ns = entry.timeout if "timeout" in entry.model_fields_set else _TIMEOUT_NS
        recording = read_recording(self.options.file, folders)
        self.requests, self._session = recording.requests, Session()
        self._roles, self._stores = roles_of(scenario), find_stores(scenario, self.options.stores)
        self._note("left out", recording.note)
        self.observation = Observation()
        self.baseline: Baseline | None = None
        """It must be set before the epilogue begins."""
        self._effects: Counter[str] = Counter()
        self._keyed_effects: set[tuple[str, str]] = set()
        self._verdicts: dict[str, RequestsJudged] = {}
        observe = self._observe_the_end if is_brisk else self._observe
        self._procedure = observe(observes_for_ns) if observes_for_ns else self._replay_and_judge()
        self._has_started = self._has_ended = False
        self._ports: list[int] = []  # those of the workload's system
        self._ended_at = 0  # the trace record that ended the latest request
        self._epilogue_ns: int | None = None
        self._job_ns: int | None = None  # when the running job began
        self.is_observing = bool(observes_for_ns)
        world.epilogues[_EPILOGUE] = self

    # Driving the procedure.

    def start(self) -> None:
        if not self._has_started:
            self._has_started = True
            if "external" in self._roles.values():
                watcher_of(self._world).listeners.append(self._on_step)
            self._world.at(self._world.now + FIRST_REQUEST_NS, partial(self._advance, None))

    def _advance(self, value: object) -> None:
        try:
            wanted = self._procedure.send(value)
        except StopIteration:
            self._has_ended = True
            return
        if isinstance(wanted, int):
            self._world.at(self._world.now + wanted, partial(self._advance, None))
        else:
            self._start_job(wanted)

    def _start_job(self, job: Job) -> None:
        world, client = self._world, self._node.actor
        if not (isinstance(client, RecordedClient) and client.is_idle):
            world.at(world.now + _POLL_NS, partial(self._start_job, job))
            return

        def on_result(error: str, value: object) -> None:
            self._job_ns = None
            world.at(world.now, partial(self._advance, (error, value)))

        self._job_ns = world.now
        client.start_job(job, on_result)

    def __iter__(self) -> "Replay":
        return self

    def __next__(self) -> int:
        """Return the next time to run until. A job's timeout counts only from the end of the faults."""
        world, client = self._world, self._node.actor
        if self._has_ended or self._node.crash_faults or not self._has_started:
            raise StopIteration
        self._epilogue_ns = self._epilogue_ns or world.now
        if self._job_ns is not None and world.now >= max(self._job_ns, self._epilogue_ns) + self._timeout_ns:
            assert isinstance(client, RecordedClient)
            self._job_ns = None
            world.at(world.now, partial(client.abandon_job, _TIMED_OUT))
        return world.now + 5 * _POLL_NS

    def _note(self, subject: str, text: str) -> None:
        if text:
            self._world.notes[NOTE_PREFIX + subject] = text

    # Requests.

    def _listening(self, system: str) -> list[int]:
        machine = self._world.nodes[server_names(self._scenario)[system][0]].machine
        return machine.open_ports() if isinstance(machine, Machine) else []

    def _address_of(self, request: Request) -> tuple[str, int]:
        """A recorded port is often one that Compose publishes, and not the one on which the service listens."""
        parts, systems = urlsplit(request.url), self._scenario.systems
        port = parts.port or 80
        named = (name for name, entry in systems.items() if parts.hostname in (name.lower(), *entry.aliases))
        if system := next(named, None) if parts.hostname not in LOCAL_HOSTS else None:
            return system.lower(), port
        host, ports = hostname(self._system), self._ports
        if self.options.port or port in ports or len(ports) == 1:
            return host, self.options.port or (port if port in ports else ports[0])
        found = f"listens on {', '.join(map(str, ports))}" if ports else "listens on no port"
        raise _CannotReplay(f"{request.place} is for port {port}, but {self._system} {found}; give `requests.port`")

    def _await_service(self) -> Procedure:
        """A service without a sign of readiness may still be starting."""
        deadline_ns = self._world.now + self._scenario.limits.start
        while not self._listening(self._system) and self._world.now < deadline_ns:
            yield _POLL_NS
        self._ports = self._listening(self._system)

    def _send(self, recorded: Request) -> Generator[int | Job, Any, _Answer]:
        try:
            request = self._session.prepared(recorded)
        except MissingValue as error:
            raise _CannotReplay(str(error)) from None
        parts = urlsplit(request.url)
        target = quote((parts.path or "/") + (parts.query and f"?{parts.query}"), safe="%/?&=:@+,;$!*'()[]~")
        has_host = any(key.lower() == "host" for key, _ in request.headers)
        headers = (*([("Host", parts.netloc)] if parts.netloc and not has_host else []), *request.headers)
        job = (
            "send",
            *self._address_of(request),
            request.method,
            target,
            headers,
            request.body.encode(errors="surrogateescape"),
        )
        log = self._world.operations
        row = log.open(self._node.name, recorded.name, None, None)
        failure, result = yield job
        self._ended_at = self._world.trace.cause or self._world.trace.record_count
        if failure:
            log.close(row, "unknown")
            return _Answer(None, failure)
        reply = Reply(result[0], result[1], result[2].decode(errors="surrogateescape"))
        log.close(row, "ok" if reply.status < 400 else "fail" if reply.status < 500 else "unknown", reply.status)
        self._session.learn(recorded, reply)
        return _Answer(reply)

    def _on_step(self, step: Step) -> None:
        """Count the changes that external systems confirm. A repetition with an idempotency key changes nothing."""
        system, request = self._world.nodes[step.node].system, step.request
        if step.kind != "reply" or self._roles.get(system) != "external":
            return
        if step.protocol != "HTTP":
            self._note(
                f"effects in {system}", f"no-double-effect does not count requests to {system}: they are not plain HTTP"
            )
        elif request is not None and request.name.startswith(("POST", "PATCH")) and step.outcome < "300":
            name = f"{system}: {request.name}"
            if _ONLY_READS.search(request.name):
                self._note(f"effect {name}", f"no-double-effect takes {request.name} of {system} for a read")
            elif (name, request.idempotency_key) not in self._keyed_effects:
                self._effects[name] += 1
            if request.idempotency_key:
                self._keyed_effects.add((name, request.idempotency_key))

    # Stores.

    def _read_stores(self) -> Generator[int | Job, Any, Tables]:
        tables = Tables()
        for system, logins in self._stores.items():
            errors = []
            for store in logins:
                error, own = yield ("read", *store[1:])
                if not error:
                    tables |= {f"{system}.{name}": rows for name, rows in own.items()}
                    break
                errors.append(error)
            if not logins:
                self._note(f"store {system}", f"{system} is not compared: only PostgreSQL, MySQL, Redis and SQLite are")
            elif len(errors) == len(logins):
                raise _CannotReplay(f"{system} cannot be read: {errors[0]}; `requests.stores` takes a URL with a login")
        for node in self._world.nodes.values():
            if not node.is_client and self._roles.get(node.system) != "external":
                try:
                    tables |= {f"{node.name}.{name}": rows for name, rows in read_sqlite(node).items()}
                except sqlite3.Error as error:
                    raise _CannotReplay(f"an SQLite database of {node.name} cannot be read: {error}") from None
        return tables

    # A fault-free run, from which the baseline is learned.

    def _observe(self, quiet_ns: int) -> Procedure:
        seen, world = self.observation, self._world
        try:
            yield from self._await_service()
            yield quiet_ns  # so that even the first request comes at another time in each run
            for request in (None, *self.requests):
                if request is not None:
                    reply, error = yield from self._send(request)
                    if reply is None:
                        raise _CannotReplay(f"{request.place}: without faults, {request.name} gets {error}")
                    seen.shapes.append(shape_of(reply))
                    yield self.options.every if request.is_safe else quiet_ns
                seen.states.append((yield from self._read_stores()))
                seen.effects.append(self._effects.copy())
            yield from self._send(replace(self.requests[-1], method="GET", body=""))  # it shows the access logs
            yield 2 * quiet_ns
            seen.idle = yield from self._read_stores()
            for node in world.nodes.values():
                if not node.is_client and self._roles.get(node.system) == "service":
                    node.crash_self()
            yield self._scenario.machines.restart + quiet_ns
            seen.restarted = yield from self._read_stores()
        except _CannotReplay as problem:
            seen.problem = str(problem)

    def _observe_the_end(self, quiet_ns: int) -> Procedure:
        try:
            yield from self._await_service()
            for request in self.requests:
                yield from self._send(request)
                yield self.options.every
            yield quiet_ns
            self.observation.states.append((yield from self._read_stores()))
        except _CannotReplay as problem:
            self.observation.problem = str(problem)

    # The run that is judged.

    def _replay_and_judge(self) -> Procedure:
        world, answers = self._world, list[_Answer]()
        try:
            yield from self._await_service()
            for request in self.requests:
                if answers and (world.has_seen_fault or answers[-1].reply is None):
                    break
                answers.append((yield from self._send(request)))
                self._judge_answer(request, answers[-1], is_all_well=not world.has_seen_fault)
                self._note_refusal(request, answers[-1].reply)
                yield self.options.every
            while self._epilogue_ns is None:
                yield _POLL_NS
            assert self.baseline is not None
            if self.baseline.problem:
                raise _CannotReplay(self.baseline.problem)
            yield self.options.quiet
            probes = yield from self._judge_stores(self.baseline, answers)
            yield from self._probe(probes)
        except _CannotReplay as problem:
            for check in REQUEST_CHECKS:
                if check not in self._verdicts or self._verdicts[check].status != "fail":
                    self._verdicts[check] = RequestsJudged(check, "unknown", str(problem))
        for check in REQUEST_CHECKS:
            idle = RequestsJudged(check, "idle", "no request could be sent while all systems were ready")
            world.record_event(self._node, self._verdicts.get(check, idle))

    def _conclude(self, check: str, status: str, detail: str, variant: str = "", because: Sequence[str] = ()) -> None:
        """The first failure of a check stands."""
        if check not in self._verdicts or self._verdicts[check].status != "fail":
            lines = tuple(line.encode(errors="replace").decode() for line in (detail, *because))
            self._verdicts[check] = RequestsJudged(check, status, lines[0], variant, lines[1:], self._ended_at)

    def _judge_answer(self, request: Request, answer: _Answer, *, is_all_well: bool) -> None:
        name, reply = request.name, answer.reply
        if answer.error == _TIMED_OUT:
            waited = f"it had none {format_ns(self._timeout_ns)} after the faults had ended; `timeout` waits longer"
            self._conclude(_ENDS, "fail", f"{name} gets neither an answer nor an error", name, [waited])
        else:
            self._conclude(_ENDS, "pass", "every request got an answer or an error")
        if not is_all_well or answer.error == _TIMED_OUT:
            return
        if reply is None:
            detail = f"{name} gets no reply although all systems are ready"
            self._conclude(_HEALTHY, "fail", detail, f"{name}: no reply", [answer.error])
            return
        if reply.status >= 500:
            detail = f"{name} gets status {reply.status} although all systems are ready"
            self._conclude(_HEALTHY, "fail", detail, f"{name}: {reply.status}", _excerpt(reply))
            return
        self._conclude(_HEALTHY, "pass", "no request got a 5xx while all systems were ready")

    def _note_refusal(self, request: Request, reply: Reply | None) -> None:
        was_refused = request.recorded is not None and request.recorded.status >= 400
        if reply is not None and 400 <= reply.status < 500 and not (was_refused or self._world.has_seen_fault):
            text = f"{request.place}: without faults, {request.name} gets status {reply.status}"
            self._note(f"status of {request.place}", ": ".join((text, *_excerpt(reply))))

    def _judge_stores(self, baseline: Baseline, answers: Sequence[_Answer]) -> Generator[int | Job, Any, list[Request]]:
        """Return the requests with which the replay can go on."""
        world, sent, reply = self._world, len(answers), answers[-1].reply
        name, reads = self.requests[sent - 1].name, [one for one in self.requests[:sent] if one.is_safe][-1:]
        is_usual = reply is not None and is_success(
            shape_of(reply), [seen.shapes[sent - 1] for seen in baseline.observations]
        )
        self._note_baseline(baseline)
        deadline_ns, pause_ns = world.now + self.options.within, SECOND
        while True:
            try:
                tables = yield from self._read_stores()
            except _CannotReplay:
                if world.now >= deadline_ns:
                    raise
            else:
                difference = baseline.compare(tables, sent, is_acknowledged=is_usual)
                if difference is None or world.now >= deadline_ns:
                    break
            yield max(1, min(pause_ns := 2 * pause_ns, deadline_ns - world.now))
        self._judge_effects(baseline, sent)
        if difference is not None:
            got = f"{name} got {answers[-1].error if reply is None else f'status {reply.status}'}"
            waited = (
                f"{got}; {format_ns(self.options.quiet + self.options.within)} after the recovery, the stores hold:"
            )
            advice = "if a difference is harmless, list its table or TABLE.COLUMN under `requests.ignore`"
            name, (check, what) = self.requests[difference.request - 1].name, _WORDS[difference.variant]
            self._conclude(
                check, "fail", f"{name} {what}", f"{name}: {difference.variant}", (waited, *difference.lines, advice)
            )
            self._verdicts.setdefault(_ALL_OR_NOTHING, RequestsJudged(_ALL_OR_NOTHING, "idle", f"{name} {what}"))
            return []
        if compared := baseline.changed_by(sent):
            self._conclude(_ALL_OR_NOTHING, "pass", f"{format_count(len(compared), 'table')} as without faults")
        elif baseline.changed_by(len(self.requests)):
            self._conclude(_ALL_OR_NOTHING, "idle", "the requests so far change no table")
        elif all(request.is_safe for request in self.requests) or "*" in self.options.ignore:
            self._conclude(_ALL_OR_NOTHING, "idle", "the requests only read, or all tables are ignored")
        else:
            advice = 'if the service keeps no data, write `requests.ignore: "*"`'
            self._conclude(_ALL_OR_NOTHING, "unknown", f"the requests change no table that can be compared; {advice}")
        if is_usual:
            return self.requests[sent:] or reads
        return self.requests[sent - 1 :] if baseline.is_before(tables, sent) else reads

    def _judge_effects(self, baseline: Baseline, sent: int) -> None:
        name = self.requests[sent - 1].name
        if doubled := list(baseline.doubled_effects(self._effects, sent)):
            self._conclude(_NO_DOUBLE_EFFECT, "fail", f"{name} takes effect twice", f"{name}: external", doubled)
        elif self._effects or baseline.changed_by(sent):
            self._conclude(_NO_DOUBLE_EFFECT, "pass", "no effect occurred more often than without faults")
        else:
            self._conclude(_NO_DOUBLE_EFFECT, "idle", "the requests have no effect that can be counted")

    def _note_baseline(self, baseline: Baseline) -> None:
        self._note("compared", f"compared: {', '.join(baseline.changed_by(len(self.requests))) or 'no table'}")
        if unmatched := [pattern for pattern in baseline.unmatched if " " not in pattern]:  # else it names a request
            self._note("ignore", f"`requests.ignore` matches no table or column with {', '.join(unmatched)}")
        if left_out := baseline.columns_left_out():
            self._note("columns", f"columns whose values are not compared: {', '.join(left_out)}")
        if baseline.varying:
            self._note("varying", f"not compared, because they vary without faults: {', '.join(baseline.varying)}")

    def _is_ready(self, node: Node) -> bool:
        if node.is_client or node.machine is None:
            return True
        if not isinstance(actor := node.actor, Supervised):
            return False
        return self._roles.get(node.system) == "job" if actor.has_ended else actor.ready_ns is not None

    def _probe(self, requests: Sequence[Request]) -> Procedure:
        """A request may need the values of the one before, so stop at the first that does not succeed."""
        if not all(map(self._is_ready, self._world.nodes.values())):
            return
        for request in requests[:_PROBES_MAX]:
            try:
                answer = yield from self._send(request)
            except _CannotReplay:
                return
            self._judge_answer(request, answer, is_all_well=True)
            if answer.reply is None or answer.reply.status >= 400:
                return
            yield self.options.every


_WORDS = {
    "half-done": (_ALL_OR_NOTHING, "is left half done"),
    "lost": (_ALL_OR_NOTHING, "is acknowledged, but lost"),
    "doubled": (_NO_DOUBLE_EFFECT, "takes effect twice"),
}
"""For each variant of a difference, its check and its words."""


def _excerpt(reply: Reply) -> list[str]:
    text = " ".join(reply.body.encode(errors="replace").decode().split())[:200]
    return [text] if text else []
