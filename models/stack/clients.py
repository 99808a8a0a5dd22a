"""The workload client of the AI stack. It submits and searches documents, asks questions and trains models.

Documents go to SmartSearch, the search service. A question runs as a workflow in AgentFlow, the workflow engine. The
workflow's id is the request id, so retries start it only once.
Training jobs run on Veriflow, the GPU orchestrator.
"""

from collections.abc import Mapping
from contextlib import suppress
from typing import TypeVar

from typing_extensions import override

from models import agentflow, smartsearch, veriflow
from models.smartsearch import SearchClient
from models.stack.events import Answered, Asked
from models.stack.protocol.ports.backpressure import CallerRetryBudget
from models.stack.protocol.ports.interfaces import CallContext, CallScope, JobDemand
from models.stack.protocol.wiring import Wiring
from models.stack.protocol.workflows import questions, rollouts
from models.stack.protocol.workflows.leader_client import LeaderClient, WorkflowClient
from sim import MS, Actor, Message, Refused, Request, Script, Step, Timeout
from sim.invariants import tag_of
from sim.retries import RetryingClient

R = TypeVar("R", bound=Message)
RETRY_PAUSE = 20 * MS

POLL_INTERVAL = 500 * MS
VERBS = {**smartsearch.VERBS, "ask": 0, "train": 0}  # each operation, with its number of arguments besides the key
CORPUS_VERBS = {**smartsearch.CORPUS_VERBS, "ask_paraphrase": 0}
"""Operations on the English passages. They run only if a workload names them."""
COMPLETED = "COMPLETED"


class BudgetedClient(RetryingClient):
    """Retries after timeouts while the retry budget lasts."""

    def __init__(self, actor: Actor, server: str, attempt_timeout: int, budget: CallerRetryBudget) -> None:
        super().__init__(actor, [server], attempt_timeout, RETRY_PAUSE, trust_refusals=True)
        self._budget = budget

    @override
    async def prepare_retry(self, error: Refused | Timeout, attempt: int) -> None:
        await super().prepare_retry(error, attempt)
        if not self._budget.try_take_retry():
            raise error


class StackClient(SearchClient):
    """Runs the operations of its script one at a time."""

    def __init__(self, wiring: Wiring, script: Script) -> None:
        super().__init__(wiring.search_settings, wiring.search_layout, script)
        self._wiring = wiring  # the stack's settings, server names and clients for each layer
        self._operation_timeout = script.timeout_ns

    @override
    def on_start(self) -> None:
        client = LeaderClient(self, self._wiring.deployment.metadata_group, self.random.child("store"))
        self._workflows = WorkflowClient(self, client)
        self._question_random = self.random.child("questions")
        self._operation_count = self.monotonic()  # 0 at the first start; a restarted client reuses no id
        self._jobs = self._wiring.job_client(self)
        self._job_length_random = self.random.child("works")
        self._budget = self._wiring.parts.budget(self)
        self._budgeted_api = BudgetedClient(self, self._layout.api, self._settings.request_timeout, self._budget)
        settings = self._wiring.settings
        if settings.organisations and settings.read_ledger:
            anchors = [organisation.anchor for organisation in self._wiring.deployment.organisations]
            self.spawn(self._wiring.parts.ledger_reader(self, anchors).follow_ledger(settings.read_ledger))
        super().on_start()

    @override
    def flows(self) -> "Mapping[str, smartsearch.ClientFlow]":
        return {
            **super().flows(),
            "ask": lambda step: self._ask_question(step, self._draw_question()),
            "ask_paraphrase": lambda step: self._ask_question(step, next(self.paraphrases)),
            "train": self._train,
        }

    @override
    async def ask_api(self, request: Request[R]) -> R:
        """Call SmartSearch's API. Retry after timeouts until the deadline passes or the retry budget is used up."""
        self.emit(
            Asked(operation_of(request, self.name), tag_of(type(request)), tenant_of(request), self._operation_timeout)
        )
        self._budget.count_first_attempt()
        return await self._budgeted_api.call(request, deadline=self.monotonic() + self._operation_timeout)

    async def _ask_question(self, step: Step, question: str) -> None:
        self._operation_count += 1
        tenant = self.tenant(step)
        run, started = f"{self.name}.q{self._operation_count}", self.monotonic()
        self.emit(Asked(run, "ask", tenant, self._operation_timeout))
        with self.operation("ask", key=f"{tenant}/{run}", arg=question) as operation:
            session = f"{self.name}/{tenant}"
            args = questions.QuestionInput(run, tenant, session, question, time_left=self._operation_timeout)
            await self._workflows.call_with_retries(
                agentflow.Start(run, questions.WORKFLOW_NAME, questions.encode(args)), started + self._operation_timeout
            )
            outcome = await self._workflows.wait_for_outcome(run, started + self._operation_timeout)
            if outcome.status != COMPLETED:
                raise Timeout(f"the run ended as {outcome.status}")
            answer = questions.decode_answer(outcome.result)
            self.emit(
                Answered(run, tenant, answer.documents, answer.prompt, answer.text, answer.degraded, answer.version)
            )
            operation.ok(answer.documents)

    def _draw_question(self) -> str:
        if count := self._wiring.settings.questions:
            return self._question_random.choice(smartsearch.vocabulary()[:count])
        return smartsearch.query(self._question_random)

    async def _train(self, step: Step) -> None:
        """Submit a training job and poll it until it ends."""
        self._operation_count += 1
        tenant, key = self.tenant(step), f"{self.name}.t{self._operation_count}"
        demand = JobDemand(
            gpus=1, work=self._job_length_random.between(*self._wiring.settings.train)
        )  # running time in ns
        self.emit(Asked(key, "train", tenant, self._operation_timeout))
        # `child_context` gives each call its own idempotency key and the time left until the deadline.
        scope = CallScope(self, CallContext(operation=key, key=key, tenant=tenant, time_left=self._operation_timeout))
        with self.operation("train", key=f"{tenant}/{key}", arg=demand.work) as operation:
            job, polls = await self._jobs.submit(scope.child_context("submit"), key, demand), 0
            while job.state not in veriflow.TERMINAL:
                await self.sleep(POLL_INTERVAL)
                polls += 1
                try:
                    job = await self._jobs.status(scope.child_context(f"look/{polls}"), job)
                except Refused as refusal:  # only the poll had no effect; the job may still succeed
                    raise Timeout(refusal.reason) from None
            if job.state == veriflow.SUCCEEDED:
                operation.ok(job.state)
        if self._wiring.settings.rollouts and job.state == veriflow.SUCCEEDED:
            await self._start_rollout(rollouts.RolloutInput(tenant, job.uid))

    async def _start_rollout(self, args: rollouts.RolloutInput) -> None:
        """Start the rollout of a trained model. This is best effort, and the client does not wait for its result."""
        start = agentflow.Start(rollouts.run_id(args), rollouts.WORKFLOW_NAME, rollouts.encode(args))
        with suppress(Refused, Timeout):
            await self._workflows.call_with_retries(start, self.monotonic() + self._operation_timeout)


def operation_of(request: Message, client: str) -> str:
    """Return the operation id under which lower layers record their calls for this request."""
    if isinstance(request, smartsearch.Submit):
        return f"{request.tenant}/{request.request}"
    return f"{client}/{tag_of(type(request))}"


def tenant_of(request: Message) -> str:
    assert isinstance(request, smartsearch.Submit | smartsearch.Search | smartsearch.AskStatus), "unexpected request"
    return request.tenant
