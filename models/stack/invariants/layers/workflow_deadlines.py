"""AgentFlow's liveness check in the stack, where a client may give a question more time than that check allows."""

from typing_extensions import override

from models import agentflow
from models.stack.protocol.workflows import questions
from sim import Emitted, RunRecord, System


class WorkflowLiveness(agentflow.Liveness):
    """Every run ends in time. A question may last until its own deadline, and then needs one more decision."""

    def __init__(self, system: System[agentflow.Settings]) -> None:
        super().__init__(system.parameters.patience)
        self._decision_ns = system.parameters.decision_timeout

    @override
    def may_be_late(self, started: Emitted[agentflow.Recorded], record: RunRecord) -> bool:
        start = started.event.event
        if not isinstance(start, agentflow.Started) or start.kind != questions.WORKFLOW_NAME:
            return False
        # A fault can delay the start of the step whose timeout is the remaining time.
        due_ns = max(started.t_ns, record.settle_ns) + questions.decode_input(start.input).time_left + self._decision_ns
        return self._ended.get(started.event.run, record.end_ns) <= due_ns
