"""The client after the recovery: it waits for locks and caches to expire, logs in again, and looks at the state."""

from collections.abc import Callable, Sequence
from typing import NoReturn

from sim.recorded.baseline import Baseline
from sim.recorded.comparison import Comparison, Interruption
from sim.recorded.damage import Assessment
from sim.recorded.driver import TIMED_OUT, CannotReplay, Patience, Procedure, note
from sim.recorded.plan import request_name_of
from sim.recorded.replay import Replay
from sim.recorded.state import Answer, State
from sim.recorded.verdicts import Verdicts
from sim.scenario.schema import Scenario
from sim.world.units import format_ns
from sim.world.world import World

_TRY_AGAIN = 503
"""With this status, a service says that its failure is temporary."""


class Finished(Exception):
    """A check has failed, or the client cannot go on. The verdicts so far stand."""


class CarefulClient(Replay):
    """It judges whether requests end and whether the service is healthy. `Judge` judges the states that it finds."""

    _baseline: Baseline
    _interruption: Interruption

    def __init__(self, world: World, scenario: Scenario, folders: Sequence[str]) -> None:
        super().__init__(world, scenario, folders)
        self._verdicts = Verdicts(self._timeout_ns, lambda: self._ended_at)
        self._lost_reply = 0  # the write for whose reply the client uses presumed values
        self._can_send = True

    # Sending.

    def _send_checked(self, number: int) -> Procedure[Answer]:
        answer = yield from self._send(number)
        if answer.is_denied_unlike(self._baseline.brisk.answers[number - 1]):
            has_logged_in = yield from self._log_in_again(number - 1)
            has_new_tokens = yield from self._fetch_forms(number)
            if has_logged_in or has_new_tokens:
                answer = yield from self._send(number)
        self._require_end(self.requests[number - 1].name, answer)
        return answer

    def _send_until(self, number: int, is_accepted: Callable[[Answer], bool]) -> Procedure[Answer]:
        """Send a request until its answer is accepted, or `within` has passed."""
        name, patience = self.requests[number - 1].name, Patience(self._world, self.options.within)
        answer = first = yield from self._send_checked(number)
        while not (is_accepted(answer) or patience.is_over):
            yield patience.pause_ns()
            answer = yield from self._send_checked(number)
        if not answer.is_server_error:
            self._judge_recovery(name, first, patience)
        return answer

    def _fail_health(self, name: str, answer: Answer) -> NoReturn:
        self._verdicts.add_server_error(name, answer, f"it still did after {format_ns(self.options.within)}")
        raise Finished

    def _require_end(self, name: str, answer: Answer) -> None:
        self._verdicts.add_answer(name, answer)
        if answer.error == TIMED_OUT:
            raise Finished

    def _judge_recovery(self, name: str, first: Answer, patience: Patience) -> None:
        """A request has succeeded at last. If that needed no time, the cause was no lock and no circuit breaker."""
        if first.is_server_error and first.status != _TRY_AGAIN and not patience.has_waited:
            self._verdicts.add_server_error(name, first, "it succeeds if it is sent again at once")
        elif first.is_server_error:
            text = f"after the recovery, {name} got {first} before it succeeded"
            note(self._world, f"recovery of {name}", text, is_of_fault=True)
        self._verdicts.add_healthy()

    def _log_in_again(self, sent: int) -> Procedure[bool]:
        """A session may live in memory, or expire. Return whether the first `sent` requests have a login."""
        for login in self._baseline.logins(sent)[-1:]:
            yield from self._fetch_forms(login)
            if self._session.has(self._baseline.plan.needs[login]):
                yield from self._send(login)
                self._interruption.has_logged_in_again = True
                note(self._world, "login", "the client had to log in again", is_of_fault=True)
                return True
        return False

    def _fetch_forms(self, number: int) -> Procedure[bool]:
        """Repeat the reads that give a request its values, such as a CSRF token. Return whether there are any."""
        plan = self._baseline.plan
        forms = sorted({source.number for source in plan.needs[number]}.difference(plan.writes))
        for form in forms:
            if self._session.has(plan.needs[form]):
                yield from self._send(form)
        return bool(forms) and self._session.has(plan.needs[number])

    # Looking at the state.

    def _await_state(self, done: int, *, may_be_absent: bool = False, is_first: bool = True) -> Procedure[Assessment]:
        """Look until the state is as without faults. The first time, background work may also remove leftovers."""
        patience = Patience(self._world, self.options.within)
        failed: dict[str, Answer] = {}
        while True:
            try:
                found = yield from self._assess(done, may_be_absent=may_be_absent)
            except CannotReplay:  # a store may still be recovering
                if patience.is_over:
                    raise
            else:
                for name in [name for name in failed if name not in found.failed_reads]:
                    self._judge_recovery(request_name_of(name), failed.pop(name), patience)
                failed = {name: found.state.answers[name] for name in found.failed_reads} | failed
                if patience.is_over or (found.match and not (is_first and found.match.leftovers)):
                    return found
            yield patience.pause_ns()

    def _assess(self, done: int, *, may_be_absent: bool) -> Procedure[Assessment]:
        """Compare the state with that after `done` requests. With `may_be_absent`, the last may have had no effect."""
        baseline, session, lost = self._baseline, self._session, self._lost_reply
        state = yield from self._observe(done)
        if lost:
            earlier = [values for number, values in session.values.items() if number < lost]
            presumed = baseline.presumed_values(lost, state, earlier)
            if presumed != session.values.get(lost):
                session.set_values(lost, presumed)
                if baseline.plan.paths_used_of(lost) or baseline.id_columns(lost):
                    state = yield from self._observe(done)
        before = Comparison(baseline, state, self._interruption, done - 1) if may_be_absent else None
        return Assessment(state, Comparison(baseline, state, self._interruption, done), before)

    def _observe(self, done: int) -> Procedure[State]:
        """The reads come first, because a service may finish its recovery only when it is asked."""
        baseline, plan = self._baseline, self._baseline.plan
        answers = (yield from self._look(plan)) if self._can_send else {}
        usual = baseline.states[done].answers
        denied = [name for name in usual if name in answers and answers[name].is_denied_unlike(usual[name])]
        if self._lost_reply and baseline.sets_cookies(self._lost_reply):  # they may need the cookie of that reply
            answers = {name: answer for name, answer in answers.items() if name not in denied}
        elif denied and (yield from self._log_in_again(done - bool(self._lost_reply))):
            answers = yield from self._look(plan)
        for name, answer in answers.items():
            self._require_end(request_name_of(name), answer)
        contents = yield from self._stores.read(plan.stores)
        return State(contents, answers, self._effects.so_far(plan.stores.systems_to_read()))
