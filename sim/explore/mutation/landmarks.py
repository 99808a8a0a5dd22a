"""Suggests a landmark for a line that no run reached during mutation testing.

A landmark is a named condition on emitted events. With `sometimes: NAME`, a scenario requires that a run meets that
condition.
"""

import ast
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache

from sim.explore.mutation.calls import callee_name
from sim.explore.mutation.changes import ModuleSource, SourceChange
from sim.model import Model


@dataclass(frozen=True)
class LandmarkHint:
    """The event that is emitted near a line, and the model's landmark for it. Each is empty if there is none."""

    event: str
    landmark: str

    def __str__(self) -> str:
        if not self.event:
            return "emit an event there, and a landmark for it"
        if self.landmark:
            return f"sometimes: {self.landmark}"
        name = "".join(f"_{char.lower()}" if char.isupper() else char for char in self.event).strip("_")
        return f'Landmark("{name}", ({self.event},), lambda: lambda emitted: True)'


def landmark_hint_for(change: SourceChange, module: ModuleSource, model: Model) -> LandmarkHint:
    """Suggest a landmark. Of the blocks around the change, use the innermost one that emits an event."""
    blocks = [
        block
        for node in ast.walk(_tree(module.source))
        for block in (getattr(node, "body", None), getattr(node, "orelse", None))
        if isinstance(block, list) and block and not isinstance(node, ast.Module | ast.ClassDef)
        if block[0].lineno <= change.line <= (block[-1].end_lineno or 0)
    ]
    for block in sorted(blocks, key=lambda statements: statements[0].lineno, reverse=True):
        event = _first_emitted_type(block)
        if event:
            known = [
                name
                for name, landmark in model.landmarks.items()
                if [kind.__name__ for kind in landmark.watches] == [event]
            ]
            return LandmarkHint(event, next(iter(known), ""))
    return LandmarkHint(event="", landmark="")


@lru_cache(maxsize=8)
def _tree(source: bytes) -> ast.Module:
    return ast.parse(source.decode())


def _first_emitted_type(block: Sequence[ast.stmt]) -> str:
    """Return the type of the first event that the block emits directly; empty if there is none."""
    for statement in block:
        call = statement.value if isinstance(statement, ast.Expr) else None
        if (
            isinstance(call, ast.Call)
            and callee_name(call) == "emit"
            and call.args
            and isinstance(call.args[0], ast.Call)
        ):
            return callee_name(call.args[0])
    return ""
