"""The workload client: a user who sets goals, cancels some of them, and waits for the answers."""

from itertools import count

from models.agentflow import Cancel, Start, StoreClient, pack, unpack
from models.agents.protocol.gateway import price_of
from models.agents.protocol.messages import FAILED, Answer, Goal
from models.agents.protocol.supervisor import GOAL_WORKFLOW
from models.agents.settings import Settings
from sim import Actor, Script, Step

VERBS = {"order": 0, "cancel": 0}
"""`order` sets a goal. `cancel` sets one too, and cancels it within `task_timeout`."""


class User(Actor):
    """Sets one goal at a time. The history records the state of each answer."""

    def __init__(self, settings: Settings, store: str, script: Script) -> None:
        self._settings = settings
        self._workflows = StoreClient(self, store)
        self._script = script

    def on_start(self) -> None:
        self._goals = self.random.child("goals")
        serials = count(self.monotonic() + 1)  # 1 at the first start; a restarted user reuses no name
        client = self.name.rpartition("/")[2]  # without its system, because a slash in an id marks a subtask
        self.spawn(self.run_steps(self._script, lambda step: self._set_goal(step, f"{client}.{next(serials)}")))

    async def _set_goal(self, step: Step, name: str) -> None:
        items = self._goals.between(1, self._settings.items)
        cost = items * price_of(name)
        budget = self._goals.below(cost) if self._goals.chance(self._settings.underfunded) else cost
        deadline = self.monotonic() + self._script.timeout_ns
        with self.operation(step.verb, key=name, arg=items) as operation:
            await self._workflows.call_with_retries(Start(name, GOAL_WORKFLOW, pack(Goal(items, budget))), deadline)
            if step.verb == "cancel":
                self.spawn(self._cancel(name))
            answer = (await self._workflows.wait_for_outcome(name, deadline)).result
            operation.ok(unpack(answer, Answer).state if answer else FAILED)

    async def _cancel(self, goal: str) -> None:
        await self.sleep(self._goals.below(self._settings.task_timeout))
        await self._workflows.send_until_answered(Cancel(goal))
