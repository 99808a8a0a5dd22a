"""Derives the intervals in which faults were active from the events of the nemesis, Jepsen's fault injector.

The nemesis logs each action twice, at its start and at its completion. The fault lasts until a different action ends
it: for example, ``resume`` ends ``pause``. Histories that this simulator exports are simpler: each fault has one
``start`` event and one ``stop`` event.
"""

from collections.abc import Sequence

from sim.checks.formats.notes import Annotation
from sim.checks.timeline import FaultSpan

_ENDING_ACTIONS = {
    "start": ("stop",), "begin": ("end",), "kill": ("start", "restart"), "crash": ("start", "restart"),
    "pause": ("resume",), "partition": ("heal", "stop"), "isolate": ("heal", "stop"), "bump": ("reset",),
    "strobe": ("reset",), "bump-clock": ("reset-clock",), "strobe-clock": ("reset-clock",), "skew": ("reset", "stop"),
}  # fmt: skip
"""Maps an action to the actions that end its fault. In addition, ``stop-x`` ends ``start-x``."""
_NON_FAULT_PREFIXES = ("stop", "end", "heal", "resume", "restart", "reset", "check-clock")
"""Prefixes of actions that are not faults themselves."""


def fault_spans(annotations: Sequence[Annotation], *, timed: bool) -> list[FaultSpan]:
    """Return the faults in the order in which they ended. Faults that never ended come last.

    Each annotation is one nemesis event, and its `f` names the action. `timed` is false if the history has no
    timestamps.
    """
    if _is_own_export(annotations):
        return _spans_of_own_export(annotations, timed=timed)
    spans: list[FaultSpan] = []
    started: list[tuple[Annotation, str]] = []
    for action, done in _actions(annotations):
        ended = [event for event in started if action.f in _actions_that_end(event[0].f)]
        if ended:
            started = [event for event in started if event not in ended]
            spans += [FaultSpan(text, event.time_ns, done.time_ns, timed) for event, text in ended]
        elif _actions_that_end(action.f):
            started.append((action, _describe(action, done)))
        elif not action.f.startswith(_NON_FAULT_PREFIXES):
            spans.append(FaultSpan(_describe(action, done), action.time_ns, done.time_ns, timed))
    return spans + [FaultSpan(text, event.time_ns, until_ns=None, timed=timed) for event, text in started]


def _is_own_export(annotations: Sequence[Annotation]) -> bool:
    """Return whether there are only starts and stops, and each stop repeats the text of a start."""
    started = [event.text for event in annotations if event.f == "start"]
    ended = [event.text for event in annotations if event.f == "stop"]
    return len(started) + len(ended) == len(annotations) and all(started) and set(ended) <= set(started)


def _spans_of_own_export(annotations: Sequence[Annotation], *, timed: bool) -> list[FaultSpan]:
    spans: list[FaultSpan] = []
    started: list[Annotation] = []
    for event in annotations:
        if event.f == "start":
            started.append(event)
            continue
        start = next((other for other in started if other.text == event.text), None)
        if start is not None:
            started.remove(start)
            spans.append(FaultSpan(f"{start.f} {start.text}", start.time_ns, event.time_ns, timed))
    return spans + [
        FaultSpan(f"{event.f} {event.text}", event.time_ns, until_ns=None, timed=timed) for event in started
    ]


def _actions(annotations: Sequence[Annotation]) -> list[tuple[Annotation, Annotation]]:
    """Pair the start of each action with its completion. An action logged only once is paired with itself."""
    pairs: list[tuple[Annotation, Annotation]] = []
    rest = list(annotations)[::-1]
    while rest:
        action = rest.pop()
        done = rest.pop() if rest and rest[-1].f == action.f else action
        pairs.append((action, done))
    return pairs


def _actions_that_end(action: str) -> tuple[str, ...]:
    kind, _, rest = action.partition("-")
    return _ENDING_ACTIONS.get(action, (f"stop-{rest}",) if kind == "start" else ())


def _describe(action: Annotation, done: Annotation) -> str:
    """Describe an action. Prefer the text of its completion, which has more detail."""
    return f"{action.f} {done.text or action.text}".strip()
