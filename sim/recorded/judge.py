"""Judges a service by what its clients and partners see after a fault.

The replay pauses after the request that meets the first fault, so that no later request can hide the damage. When the
system has recovered, the client goes on as a careful client would:

1. It looks at the state, which must be that after the request, or that before it if there was no acknowledgement.
2. It sends the request again, if the request is idempotent, has a key, or has left nothing that can be seen.
3. It finishes the recording, and looks at the state again.

Each of these gets `within` to come right. `careful.py` sends the requests, and `comparison.py` decides which
differences count.
"""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from sim.model import System
from sim.programs.supervised import Supervised
from sim.recorded.baseline import Baseline
from sim.recorded.careful import CarefulClient, Finished
from sim.recorded.client import UNJUDGED, Advised, RecordedClient
from sim.recorded.comparison import Comparison, Interruption
from sim.recorded.coverage import doubts_about, excerpt_of, judges_of, notes_on, some_of
from sim.recorded.damage import Assessment, DamageReport
from sim.recorded.driver import POLL_NS, TIMED_OUT, CannotReplay, Patience, Procedure, note, warn
from sim.recorded.file_baseline import folded
from sim.recorded.files import Recording, Request, read_recording
from sim.recorded.logins import plan_of
from sim.recorded.plan import has_key, is_idempotent, request_name_of
from sim.recorded.replay import replay_of, workload_of
from sim.recorded.state import Answer
from sim.recorded.verdicts import ALL_OR_NOTHING, ENDS, HEALTHY, NO_DOUBLE_EFFECT
from sim.scenario.deployment import REQUEST_CHECKS
from sim.scenario.schema import Scenario
from sim.world.node import Node
from sim.world.units import format_ns
from sim.world.world import World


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


class Judge(CarefulClient):
    """Emits a `RequestsJudged` for each of the `REQUEST_CHECKS`."""

    def __init__(self, world: World, scenario: Scenario, folders: Sequence[str]) -> None:
        super().__init__(world, scenario, folders)
        self.baseline: Baseline | str = ""
        """It must be set before the epilogue begins. A text says why there is none."""
        self._answers: list[Answer] = []  # up to the first fault
        self._sent_ns: list[int] = []
        self._story: list[str] = []  # what the client has done since
        self._last_write = 0  # the latest that was sent after the recovery

    def _procedure(self) -> Procedure[None]:
        try:
            yield from self._await_service()
            yield from self._send_until_fault()
            while not self._driver.is_in_epilogue:
                yield POLL_NS
            if isinstance(self.baseline, str):
                raise CannotReplay(self.baseline)
            self._begin(self.baseline)
            yield self.options.quiet
            with suppress(Finished):
                yield from self._judge()
        except CannotReplay as problem:
            for check in REQUEST_CHECKS:
                self._verdicts.add(check, "unknown", str(problem))
        for verdict in self._verdicts:
            self._world.record_event(self._node, verdict)

    # Up to the first fault.

    def _send_until_fault(self) -> Procedure[None]:
        world, answers = self._world, self._answers
        for number, request in enumerate(self.requests, 1):
            if answers and (world.has_seen_fault or answers[-1].reply is None):
                break
            self._sent_ns.append(world.now)
            answers.append(answer := (yield from self._send(number)))
            self._verdicts.add_answer(request.name, answer)
            if not (world.has_seen_fault or answer.error == TIMED_OUT):
                self._judge_fault_free_answer(request, answer)
            for _ in range(self.options.repeat - 1 if world.has_seen_fault else 0):
                if not self._driver.is_in_epilogue:
                    yield POLL_NS
                    self._verdicts.add_answer(request.name, (yield from self._send(number)))
            yield self.options.every

    def _judge_fault_free_answer(self, request: Request, answer: Answer) -> None:
        was_refused = request.recorded is not None and request.recorded.status >= 400
        if answer.reply is None or answer.reply.status >= 500:
            self._verdicts.add_server_error(request.name, answer)
            return
        self._verdicts.add_healthy()
        if answer.reply.status >= 400 and not was_refused:
            text = f"{request.place}: without faults, {request.name} gets status {answer.reply.status}"
            note(self._world, f"status of {request.place}", ": ".join((text, *excerpt_of(answer.reply))))

    def _begin(self, baseline: Baseline) -> None:
        self._baseline = baseline
        sent, answer = len(self._answers), self._answers[-1]
        write = baseline.plan.write_at(sent)
        is_acknowledged = write < sent or baseline.is_acknowledged(write, answer)
        since_ns = self._sent_ns[write - 1] if write else 0
        self._interruption = Interruption(sent, write, since_ns, is_acknowledged, self._session.values)
        self._lost_reply = 0 if is_acknowledged else write
        self._session.expect(baseline.constant_ids())
        self._story.append(f"{self.requests[sent - 1].name} got {answer}")
        doubts = doubts_about(baseline, self.options)
        for subject, text in notes_on(baseline, self.options, list(self._scenario.systems)):
            note(self._world, subject, text)
        for number, doubt in doubts.items():
            if number == write or not self._world.has_seen_fault or len(doubts) == len(baseline.plan.writes):
                self._verdicts.add(ALL_OR_NOTHING, "unknown", doubt, UNJUDGED)
        if write < sent and 200 <= answer.status < 300 and not baseline.has_usual_data(sent, answer):
            name = self.requests[sent - 1].name
            warn(self._world, f"{name} gets status {answer.status} with other data than without faults")

    # After the recovery.

    def _judge(self) -> Procedure[None]:
        if self._verdicts.has_failed(ENDS):
            return
        if late := [node.name for node in self._world.nodes.values() if not self._is_ready(node)]:
            self._can_send = False
            text = f"no request was sent after the faults, because {some_of(late)} was not ready"
            self._verdicts.add(HEALTHY, "idle", text)
            note(self._world, "not ready", text)
        if self.options.repeat > 1 and self._world.has_seen_fault:
            yield from self._judge_only_health()
            return
        interruption = self._interruption
        first = yield from self._await_state(interruption.sent, may_be_absent=not interruption.is_acknowledged)
        if interruption.is_acknowledged or not self._may_retry(first):
            self._accept(first, interruption.sent)
        else:
            yield from self._retry(first)
        if self._can_send and not (first.match and first.match.reported_as_failed):
            yield from self._finish_recording(first)

    def _is_ready(self, node: Node) -> bool:
        """A program that has ended by design, such as a migration, needs no restart."""
        if node.is_client or node.machine is None:
            return True
        if not isinstance(actor := node.actor, Supervised):
            return False
        if not actor.has_ended:
            return actor.ready_ns is not None
        has_finished = actor.machine.health.has_succeeded and node.system != self.system
        return has_finished or self._roles.get(node.system) == "job"

    def _is_repeatable(self, number: int) -> bool:
        return is_idempotent(self.requests[number - 1]) or self._awaits_retry(number)

    def _awaits_retry(self, number: int) -> bool:
        """A key is the client's promise to retry until it has an answer. A client also cannot go on without a login."""
        return has_key(self.requests[number - 1]) or number in self._baseline.plan.logins

    def _may_retry(self, first: Assessment) -> bool:
        """A partial state that clients can see is a failure, even if a retry would repair it, unless there is a key."""
        write, sides = self._interruption.write, (first.after, first.before or first.after)
        if not self._can_send or (first.match and first.match.reported_as_failed):
            return False
        if self._awaits_retry(write):
            return True
        if is_idempotent(self.requests[write - 1]):
            return any(side.do_reads_agree and (side.is_seen or side.do_stores_agree) for side in sides)
        return sides[1].does_view_agree and first.match is not first.after

    def _retry(self, first: Assessment) -> Procedure[None]:
        write = self._interruption.write
        if first.match is None and not first.has_damage:
            self._accept(first, write)
        if first.match is first.before and not self._is_repeatable(write) and self._has_unseen_stores():
            yield max(0, self._baseline.plan.wait_ns - self.options.quiet)  # a queue may still hold the first attempt
            first = yield from self._await_state(write, may_be_absent=True)
            if not self._may_retry(first):
                self._accept(first, write)
                return
        self._interruption.has_logged_in_again |= write in self._baseline.plan.logins
        yield from self._complete(write, first)
        yield self.options.quiet if write == self._baseline.plan.writes[-1] else self.options.every
        second = yield from self._await_state(write, is_first=False)
        if first.has_damage and second.has_damage:
            self._fail(first, write, later=[f"{self._story[-1]}, and did not repair that"])
        self._accept(second, write)
        if first.match is not None:
            self._note_tolerated(first.match)
        elif not (first.before or first.after).does_view_agree:
            places = DamageReport(self._baseline, first, self._interruption, write).damages()[0].places
            warn(self._world, f"{self.requests[write - 1].name} is half done in {some_of(places)} until it is retried")

    def _has_unseen_stores(self) -> bool:
        stores = self._baseline.plan.stores
        has_varying_tables = any(part.kind == "table" for part in self._baseline.variation.varying)
        return has_varying_tables or len(stores.systems_to_read()) < len(stores.accesses)

    def _finish_recording(self, first: Assessment) -> Procedure[None]:
        plan, sent, write = self._baseline.plan, self._interruption.sent, self._interruption.write
        if self._lost_reply and (self._baseline.sets_cookies(write) or not judges_of(self._baseline, write)):
            return  # the later requests may need what the client has missed
        last_write = max(plan.writes, default=0)
        for number in range(sent + (sent == write), last_write + 1):
            if not self._session.has(plan.needs[number]):
                return
            yield self.options.every
            yield from self._complete(number, first) if number in plan.writes else self._send_checked(number)
        if last_write > sent:
            yield self.options.quiet
            self._accept((yield from self._await_state(last_write, is_first=False)), last_write)
        elif not self._last_write and last_write and self._world.has_seen_fault:
            yield from self._probe(last_write)

    def _complete(self, number: int, first: Assessment) -> Procedure[None]:
        """Send a write until it succeeds. A refusal such as 404 or 409 is a success if the write has taken effect."""
        name, baseline = self.requests[number - 1].name, self._baseline
        patience = Patience(self._world, self.options.within)
        self._last_write = number
        answer = refusal = yield from self._send_checked(number)
        while not baseline.is_accepted(number, answer):
            self._lost_reply = number
            now = yield from self._assess(number, may_be_absent=True)
            if now.match is now.after and (
                not answer.is_server_error or self._may_be_error_of_repetition(number, answer)
            ):
                break
            if patience.is_over:
                self._fail_to_complete(number, answer, first, now)
            yield patience.pause_ns()
            if self._is_repeatable(number) or (now.before is not None and now.before.does_view_agree):
                answer = yield from self._send_checked(number)
        else:
            self._lost_reply = 0
            self._judge_recovery(name, refusal, patience)
        subject = "the retry" if number == self._interruption.write else f"then {name}"
        self._story = [*self._story[:2], f"{subject} got {answer}"]

    def _may_be_error_of_repetition(self, number: int, answer: Answer) -> bool:
        """Some services answer 500 if a resource already exists. The later writes show whether such a service works."""
        baseline = self._baseline
        is_last = number == baseline.plan.writes[-1]
        return answer.status == 500 and (not is_last or baseline.brisk.repeated_status == answer.status)

    def _fail_to_complete(self, number: int, answer: Answer, first: Assessment, now: Assessment) -> None:
        write, name = self._interruption.write, self.requests[number - 1].name
        what = "the retry" if number == write else name
        still = f"{what} still got {answer} after {format_ns(self.options.within)}"
        later = [": ".join((still, *excerpt_of(answer.outcome)))]
        if first.has_damage and number == write:
            self._fail(first, write, later)
        if answer.is_server_error:
            self._verdicts.add_server_error(name, answer, still)
        elif excuse := self._excuse_for_refusal(number, answer, now):
            note(self._world, "refusal", f"{still}, which fails no check, because {excuse}", is_of_fault=True)
        elif number == write and first.match and self._has_left_rows(first.match) and not first.after.has_no_damage:
            self._fail(first, write, later)
        else:
            left = [str(gap.part) for gap in (first.match.leftovers if first.match else ())]
            left += folded(first.match.surplus_files) if first.match else ()
            lines = [f"{self._story[0]}; {still}", *([f"left behind: {some_of(left)}"] if left else [])]
            self._verdicts.add_refusal(self.requests[(write or number) - 1].name, name, answer, lines)
        raise Finished

    def _has_left_rows(self, before: Comparison) -> bool:
        changed = self._baseline.changed_at(self._interruption.write)
        return before.done < self._interruption.write and any(gap.part in changed for gap in before.leftovers)

    def _excuse_for_refusal(self, number: int, answer: Answer, now: Assessment) -> str:
        before = now.before or now.after
        if number == self._interruption.write:
            is_final = before.agrees and before.has_failure_record and has_key(self.requests[number - 1])
            return "the service has recorded the failure of the request with this key" if is_final else ""
        if self._baseline.plan.is_hurried:
            return "the recording fails with long pauses even without faults"
        if answer.status in (404, 409, 412) and (before.matcher.moved_ids or before.matcher.has_raised_revision):
            return "the recording may spell out an id or a revision that the retry has changed"
        return ""

    def _probe(self, write: int) -> Procedure[None]:
        """No write has been sent since the recovery. See whether one still works, without judging what it leaves."""
        name = self.requests[write - 1].name
        if self._lost_reply or not 0 < self._baseline.brisk.repeated_status < 400:
            return
        answer = yield from self._send_until(write, lambda answer: 0 < answer.status < 400)
        if answer.is_server_error:
            self._fail_health(name, answer)
        if answer.status >= 400 and self._is_repeatable(write):
            still = f"the same request still got {answer} after {format_ns(self.options.within)}"
            self._verdicts.add_refusal(name, name, answer, [f"{self._story[0]}; {still}"])

    def _judge_only_health(self) -> Procedure[None]:
        """The client has repeated a request, so the state is not known. Go on for as long as requests succeed."""
        for check in (ALL_OR_NOTHING, NO_DOUBLE_EFFECT):
            self._verdicts.add(check, "idle", "a request was repeated without regard to its effects")
        plan, sent = self._baseline.plan, self._interruption.sent
        for number in range(sent, len(self.requests) + 1):
            if not (self._can_send and self._session.has(plan.needs[number])):
                return
            answer = yield from self._send_until(number, lambda answer: not answer.is_server_error)
            if answer.status == 500 and number == sent == self._interruption.write:
                now = yield from self._assess(sent, may_be_absent=True)
                if now.before is not None and not (now.before.has_no_damage or now.failed_reads):
                    return  # an attempt has taken effect, and the error may only say so
            if answer.is_server_error:
                self._fail_health(self.requests[number - 1].name, answer)
            if not self._baseline.is_accepted(number, answer):
                return

    # Verdicts on a state.

    def _accept(self, found: Assessment, sent: int) -> None:
        """Raise Finished if the state is not that of a fault-free run."""
        if found.has_damage:
            self._fail(found, sent)
        match = found.match or found.after
        self._verdicts.add_agreement(self._baseline, match, self.options, reads=len(found.state.answers))
        self._note_tolerated(match)
        if found.match is None:
            name = found.failed_reads[0]
            self._fail_health(request_name_of(name), found.state.answers[name])

    def _note_tolerated(self, match: Comparison) -> None:
        for name in match.reported_as_failed:
            warn(self._world, f"{name} has taken effect although its request has failed; a key would allow a retry")
        if left := [*(str(gap.part) for gap in match.leftovers), *folded(match.surplus_files)]:
            note(self._world, "surplus", f"left behind, which fails no check: {some_of(left)}", is_of_fault=True)
        if accepted := list(match.matcher.accepted):
            text = f"other values than without faults are taken for bookkeeping of retries in: {some_of(accepted)}"
            note(self._world, "bookkeeping", text, is_of_fault=True)

    def _fail(self, found: Assessment, sent: int, later: Sequence[str] = ()) -> None:
        """`later` says what has happened since `found`."""
        baseline, interruption = self._baseline, self._interruption
        story = "; ".join((*self._story[: 1 if later else None], f"over {format_ns(self.options.within)} later"))
        blamed = sent if sent == interruption.sent else interruption.write or sent
        for damage in DamageReport(baseline, found, interruption, blamed).damages():
            write = baseline.plan.write_at(damage.request) or damage.request
            self._verdicts.add_damage(
                damage, self.requests[damage.request - 1].name, self.requests[write - 1].name, story, later
            )
            if damage.kind == "external":
                advice = tuple(line for effect in damage.places for line in self._effects.advice(effect))
                self._world.record_event(self._node, Advised(NO_DOUBLE_EFFECT, advice))
        raise Finished
