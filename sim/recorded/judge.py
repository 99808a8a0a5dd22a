"""Judges what recorded requests have left after a fault.

The replay pauses after the request that meets the first fault, so that no later request can hide the damage. When the
system has recovered and been quiet for a while, the stores must hold what they hold without faults, before or after
that request. A difference gets time to be repaired. Then the replay goes on, to see whether the service works.
"""

from collections.abc import Sequence
from functools import partial
from typing import Any

from sim.model import System
from sim.programs.supervised import Supervised
from sim.recorded.client import Advised, RecordedClient, RequestsJudged
from sim.recorded.driver import POLL_NS, TIMED_OUT, CannotReplay, Procedure, note
from sim.recorded.files import Recording, Reply, Request, read_recording
from sim.recorded.footprints import Baseline, Difference
from sim.recorded.logins import ignore_entry_of, is_ignored, plan_of
from sim.recorded.replay import Answer, Replay, replay_of, workload_of
from sim.recorded.shapes import is_success, shape_of
from sim.scenario.deployment import REQUEST_CHECKS
from sim.scenario.schema import Scenario
from sim.stores.contents import Contents
from sim.stores.table import SERVERS_BY_NAME
from sim.world.node import Node
from sim.world.units import SECOND, format_count, format_ns
from sim.world.world import World

_PROBES_MAX = 3
_NAMES_MAX = 8
_ALL_OR_NOTHING, _NO_DOUBLE_EFFECT, _ENDS, _HEALTHY = REQUEST_CHECKS
_WORDS = {
    "half-done": (_ALL_OR_NOTHING, "is left half done"),
    "lost": (_ALL_OR_NOTHING, "is acknowledged, but lost"),
    "doubled": (_NO_DOUBLE_EFFECT, "takes effect twice"),
}
"""For each variant of a difference, its check and its words."""


def put_replay(system: System[Any], scenario: Scenario) -> None:
    """Put the client on its node, in place of the model's own. It judges, unless the run observes."""
    _, options = workload_of(scenario)
    system.inputs.append(lambda: _files_of(read_recording(options.file, system.folders)))
    plan = plan_of(scenario, options)
    kinds = sorted({access.server.name for accesses in plan.accesses.values() for access in accesses})

    def on_boot(client: RecordedClient) -> None:
        world = client._node._world
        (replay_of(world) or Judge(world, scenario, system.folders)).start()

    system.client(system.scripts[0].client, partial(RecordedClient, tuple(kinds), on_boot))


def _files_of(recording: Recording) -> list[str]:
    return [recording.path, *recording.included]


class Judge(Replay):
    """Emits a `RequestsJudged` for each of the `REQUEST_CHECKS`."""

    def __init__(self, world: World, scenario: Scenario, folders: Sequence[str]) -> None:
        super().__init__(world, scenario, folders)
        self.baseline: Baseline | None = None
        """It must be set before the epilogue begins."""
        self._verdicts: dict[str, RequestsJudged] = {}

    def _procedure(self) -> Procedure[None]:
        world = self._world
        answers: list[Answer] = []
        try:
            yield from self._await_service()
            for request in self.requests:
                if answers and (world.has_seen_fault or answers[-1].reply is None):
                    break
                answers.append((yield from self._send(request)))
                self._judge_answer(request, answers[-1], is_all_well=not world.has_seen_fault)
                self._note_refusal(request, answers[-1].reply)
                yield self.options.every
            while not self._driver.is_in_epilogue:
                yield POLL_NS
            assert self.baseline is not None
            if self.baseline.problem:
                raise CannotReplay(self.baseline.problem)
            yield self.options.quiet
            probes = yield from self._judge_stores(self.baseline, answers)
            yield from self._probe(probes)
        except CannotReplay as problem:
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

    def _judge_answer(self, request: Request, answer: Answer, *, is_all_well: bool) -> None:
        name = request.name
        reply = answer.reply
        if answer.error == TIMED_OUT:
            waited = f"it had none {format_ns(self._timeout_ns)} after the faults had ended; `timeout` waits longer"
            self._conclude(_ENDS, "fail", f"{name} gets neither an answer nor an error", name, [waited])
        else:
            self._conclude(_ENDS, "pass", "every request got an answer or an error")
        if not is_all_well or answer.error == TIMED_OUT:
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
            note(self._world, f"status of {request.place}", ": ".join((text, *_excerpt(reply))))

    def _judge_stores(self, baseline: Baseline, answers: Sequence[Answer]) -> Procedure[list[Request]]:
        """Return the requests with which the replay can go on."""
        sent = len(answers)
        reply = answers[-1].reply
        usual_shapes = [seen.shapes[sent - 1] for seen in baseline.observations]
        is_acknowledged = reply is not None and is_success(shape_of(reply), usual_shapes)
        self._note_baseline(baseline)
        contents, difference = yield from self._await_repair(baseline, sent, is_acknowledged=is_acknowledged)
        self._judge_effects(baseline, sent)
        if difference is not None:
            self._report_difference(difference, self.requests[sent - 1], answers[-1])
            return []
        self._report_no_difference(baseline, sent)
        self._note_surplus_files(baseline, contents, sent, is_acknowledged=is_acknowledged)
        last_read = [request for request in self.requests[:sent] if request.is_safe][-1:]
        if is_acknowledged:
            return self.requests[sent:] or last_read
        return self.requests[sent - 1 :] if baseline.is_before(contents.tables, sent) else last_read

    def _await_repair(
        self, baseline: Baseline, sent: int, *, is_acknowledged: bool
    ) -> Procedure[tuple[Contents, Difference | None]]:
        """Read the stores until they are as without faults, or `within` has passed."""
        world = self._world
        deadline_ns = world.now + self.options.within
        pause_ns = 2 * SECOND
        while True:
            try:
                contents = yield from self._stores.read(baseline.plan)
            except CannotReplay:
                if world.now >= deadline_ns:
                    raise
            else:
                difference = baseline.compare(contents.tables, sent, is_acknowledged=is_acknowledged)
                difference = difference or baseline.compare_files(contents, sent, is_acknowledged=is_acknowledged)
                if difference is None or world.now >= deadline_ns:
                    return contents, difference
            yield max(1, min(pause_ns, deadline_ns - world.now))
            pause_ns *= 2

    def _report_difference(self, difference: Difference, last: Request, answer: Answer) -> None:
        outcome = answer.error if answer.reply is None else f"status {answer.reply.status}"
        waited = format_ns(self.options.quiet + self.options.within)
        because = (
            f"{last.name} got {outcome}; {waited} after the recovery, the stores hold:",
            *difference.lines,
            f"if a difference is harmless, list its {difference.ignored_by} under `requests.ignore`",
        )
        name = self.requests[difference.request - 1].name
        check, words = _WORDS[difference.variant]
        self._conclude(check, "fail", f"{name} {words}", f"{name}: {difference.variant}", because)
        self._verdicts.setdefault(_ALL_OR_NOTHING, RequestsJudged(_ALL_OR_NOTHING, "idle", f"{name} {words}"))

    def _report_no_difference(self, baseline: Baseline, sent: int) -> None:
        unreadable = [why for system, why in baseline.plan.unreadable.items() if not is_ignored(system, self.options)]
        if unreadable:
            self._conclude(_ALL_OR_NOTHING, "unknown", unreadable[0])
            self._conclude(_NO_DOUBLE_EFFECT, "unknown", unreadable[0])
        elif compared := baseline.changed_by(sent):
            self._conclude(_ALL_OR_NOTHING, "pass", f"{format_count(len(compared), 'table')} as without faults")
        elif baseline.changed_by(len(self.requests)):
            self._conclude(_ALL_OR_NOTHING, "idle", "the requests so far change no table")
        elif all(request.is_safe for request in self.requests) or "*" in self.options.ignore:
            self._conclude(_ALL_OR_NOTHING, "idle", "the requests only read, or all tables are ignored")
        elif baseline.files.changed_by(sent):
            self._conclude(_ALL_OR_NOTHING, "pass", "no file or object is missing or damaged")
        elif baseline.files.changed_by(len(self.requests)):
            self._conclude(_ALL_OR_NOTHING, "idle", "the requests so far change no file")
        else:
            advice = 'if the service keeps no data, write `requests.ignore: "*"`'
            self._conclude(_ALL_OR_NOTHING, "unknown", f"the requests change no table that can be compared; {advice}")

    def _judge_effects(self, baseline: Baseline, sent: int) -> None:
        name = self.requests[sent - 1].name
        effects = self._effects.counts()
        if doubled := dict(baseline.doubled_effects(effects, sent)):
            lines = list(doubled.values())
            self._conclude(_NO_DOUBLE_EFFECT, "fail", f"{name} takes effect twice", f"{name}: external", lines)
            self._world.record_event(self._node, Advised(_NO_DOUBLE_EFFECT, tuple(map(self._effects.advice, doubled))))
        elif unanswered := dict(baseline.doubled_effects(self._effects.possible_counts(), sent)):
            detail = (
                f"{next(iter(unanswered))} arrived again without an idempotency key, and an attempt that was never "
                "answered may have taken effect too; send a key"
            )
            self._conclude(_NO_DOUBLE_EFFECT, "unknown", detail)
        elif effects or baseline.changed_by(sent):
            self._conclude(_NO_DOUBLE_EFFECT, "pass", "no effect occurred more often than without faults")
        else:
            self._conclude(_NO_DOUBLE_EFFECT, "idle", "the requests have no effect that can be counted")

    def _note_surplus_files(self, baseline: Baseline, contents: Contents, sent: int, *, is_acknowledged: bool) -> None:
        numbers = baseline.possibly_done(contents.tables, sent, is_acknowledged=is_acknowledged)
        complete = [done for done in numbers if not baseline.files.missing(contents, done, sent)]
        if groups := min((baseline.files.surplus(contents, done, sent) for done in complete), key=len):
            note(self._world, "surplus", f"left behind, which fails no check: {_some_of(groups)}")

    def _note_stores(self, baseline: Baseline) -> None:
        for system, accesses in baseline.plan.accesses.items():
            if not accesses and not is_ignored(system, self.options):
                text = (
                    f"{system} is not compared, except for databases that were found on its disk; "
                    f"if it serves one of {', '.join(SERVERS_BY_NAME)}, give its URL under `requests.stores`"
                )
                note(self._world, f"store {system}", text)
        if groups := baseline.files.changed_by(len(self.requests)):
            note(self._world, "files", f"files and objects compared: {_some_of(groups)}")
        if groups := baseline.files.left_out:
            text = f"files not compared, because they are internal or vary without faults: {_some_of(groups)}"
            note(self._world, "other files", text)

    def _note_baseline(self, baseline: Baseline) -> None:
        note(self._world, "compared", f"compared: {', '.join(baseline.changed_by(len(self.requests))) or 'no table'}")
        self._note_stores(baseline)
        systems = set(map(ignore_entry_of, self._scenario.systems))
        # A pattern with a space names a request.
        if unmatched := [pattern for pattern in baseline.unmatched if " " not in pattern and pattern not in systems]:
            note(self._world, "ignore", f"`requests.ignore` matches no table or column with {', '.join(unmatched)}")
        if left_out := baseline.columns_left_out():
            note(self._world, "columns", f"columns whose values are not compared: {', '.join(left_out)}")
        if baseline.varying:
            note(
                self._world, "varying", f"not compared, because they vary without faults: {', '.join(baseline.varying)}"
            )

    def _is_ready(self, node: Node) -> bool:
        if node.is_client or node.machine is None:
            return True
        if not isinstance(actor := node.actor, Supervised):
            return False
        return self._roles.get(node.system) == "job" if actor.has_ended else actor.ready_ns is not None

    def _probe(self, requests: Sequence[Request]) -> Procedure[None]:
        """A request may need the values of the one before, so stop at the first that does not succeed."""
        if not all(map(self._is_ready, self._world.nodes.values())):
            return
        for request in requests[:_PROBES_MAX]:
            try:
                answer = yield from self._send(request)
            except CannotReplay:
                return
            self._judge_answer(request, answer, is_all_well=True)
            if answer.reply is None or answer.reply.status >= 400:
                return
            yield self.options.every


def _some_of(names: Sequence[str]) -> str:
    shown = ", ".join(names[:_NAMES_MAX])
    return shown if len(names) <= _NAMES_MAX else f"{shown} and {len(names) - _NAMES_MAX:,} more"


def _excerpt(reply: Reply) -> list[str]:
    text = " ".join(reply.body.encode(errors="replace").decode().split())[:200]
    return [text] if text else []
