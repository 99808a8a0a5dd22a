"""ResumeSnap's workflow, which tailors a resume to a job description.

The workflow transcribes the description if it is a recording. It then compares the resume with the description, writes
an outline, and reports the result to the API gateway. All steps share the request's deadline.
"""

from dataclasses import dataclass
from functools import partial

from models.agentflow import Flow, Policy, Program, StepFailure, pack, unpack
from models.patterns import RetryPolicy
from models.resumesnap.breaker import Breaker
from models.resumesnap.cache_client import CacheClient
from models.resumesnap.gateway import WORKFLOW_NAME, Gateway
from models.resumesnap.hedging import HedgePolicy
from models.resumesnap.messages import (
    DONE,
    DONE_WITH_FALLBACK,
    FAILED,
    PRIMARY_PROVIDERS,
    AcceptedRequest,
    GeneratedText,
    ReportResult,
    StepInput,
    digest,
)
from models.resumesnap.service_client import ServiceClient
from models.resumesnap.settings import Settings
from models.resumesnap.steps import ACTIVITIES, Activities, Nodes, run_activity
from sim import MS, SECOND, Actor

# `start_to_close` is the time limit of one attempt.
STEP_POLICY = Policy(retry=RetryPolicy(initial=200 * MS, cap=1 * SECOND, attempts=3), start_to_close=12 * SECOND)
FINISH_POLICY = Policy(retry=RetryPolicy(initial=200 * MS, cap=2 * SECOND), start_to_close=2 * SECOND)


class FinalStateRule:
    """Chooses the final state of a successful request."""

    def final_state(self, providers: tuple[str, ...]) -> str:
        return DONE if all(provider in PRIMARY_PROVIDERS for provider in providers) else DONE_WITH_FALLBACK


@dataclass(frozen=True)
class Parts:
    """The replaceable components. A mutation test replaces one with a faulty subclass."""

    gateway: type[Gateway] = Gateway
    activities: type[Activities] = Activities
    service_client: type[ServiceClient] = ServiceClient
    breaker: type[Breaker] = Breaker
    hedge_policy: type[HedgePolicy] = HedgePolicy
    cache_client: type[CacheClient] = CacheClient
    final_state_rule: type[FinalStateRule] = FinalStateRule


def program(settings: Settings, parts: Parts, nodes: Nodes) -> Program:

    def create_activities(worker: Actor) -> Activities:
        return parts.activities(
            worker, settings, nodes, parts.service_client, parts.breaker, parts.hedge_policy, parts.cache_client
        )

    steps = {name: partial(run_activity, name, create_activities) for name in ACTIVITIES}
    return Program({WORKFLOW_NAME: partial(improve, parts.final_state_rule())}, steps)


async def improve(rule: FinalStateRule, flow: Flow, data: bytes) -> bytes:
    """Process one request and report its result to the gateway."""
    request = unpack(data, AcceptedRequest)
    texts: list[GeneratedText] = []
    try:
        job = digest("job", request.job)
        if request.recording:
            texts.append(await _step(flow, "transcribe", request, content=b""))
            job = texts[-1].body
        texts.append(await _step(flow, "analyse", request, job))
        texts.append(await _step(flow, "outline", request, texts[-1].body))
    except StepFailure:
        report = ReportResult(request.id, state=FAILED, result=b"", providers=())
    else:
        providers = tuple(text.provider for text in texts)
        report = ReportResult(request.id, state=rule.final_state(providers), result=texts[-1].body, providers=providers)
    # This step is the workflow's pivot, its point of no return. It is therefore retried without a limit.
    await flow.step("finish", pack(report), FINISH_POLICY, pivot=True)
    return report.state.encode()


async def _step(flow: Flow, name: str, request: AcceptedRequest, content: bytes) -> GeneratedText:
    return unpack(await flow.step(name, pack(StepInput(request, content)), STEP_POLICY), GeneratedText)
