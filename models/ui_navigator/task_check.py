"""The base class of the browser agent's checks that read workflow histories."""

from models.agentflow import (
    Completed,
    Failed,
    HistoryCheck,
    Recorded,
    Started,
    StepFailed,
    StepScheduled,
    StepTimedOut,
    unpack,
)
from models.ui_navigator.messages import Task
from sim import Emitted


class TaskCheck(HistoryCheck):
    """The base class of checks that follow the workflow history of each task."""

    not_judged_reason = "no task ended"

    def __init__(self) -> None:
        super().__init__()
        self._tasks: dict[str, Task] = {}

    def on_history(self, emitted: Emitted[Recorded]) -> None:
        recorded = emitted.event  # wraps one event of the history; `run` is the task's id
        event = recorded.event
        if isinstance(event, Started):
            self._tasks[recorded.run] = unpack(event.input, Task)
        elif isinstance(event, StepScheduled):
            self.on_step_scheduled(emitted, recorded.run, event.name)
        elif isinstance(event, (StepFailed, StepTimedOut)) and not event.retry_at:  # no retry follows
            self.on_step_failed(recorded.run, self.steps[recorded.run, event.id].command.name)
        elif isinstance(event, Completed):
            self.judged = True
            self.on_task_ended(emitted, self._tasks[recorded.run], event.result.decode())
        elif isinstance(event, Failed):
            self.judged = True
            self.on_task_ended(emitted, self._tasks[recorded.run], event.why)

    def on_step_scheduled(self, emitted: Emitted, run: str, step: str) -> None:
        pass

    def on_step_failed(self, run: str, step: str) -> None:
        """Handle a step whose last attempt failed."""

    def on_task_ended(self, emitted: Emitted, task: Task, outcome: str) -> None:
        pass
