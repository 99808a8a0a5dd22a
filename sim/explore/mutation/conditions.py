"""Mutation operators for conditions and numbers. They drop guards or clauses, and shift bounds or quorums by one."""

import ast
import re
from collections.abc import Iterator

from sim.explore.mutation.calls import callee_name
from sim.explore.mutation.text import Edit, SourceText

_BOUNDARIES = {ast.Lt: ("<", "<="), ast.LtE: ("<=", "<"), ast.Gt: (">", ">="), ast.GtE: (">=", ">")}
_EXITS = (ast.Return, ast.Raise, ast.Continue, ast.Break)


def guard_edits(text: SourceText, statement: ast.stmt) -> Iterator[Edit]:
    """Replace the condition of an `if` with False if its body exits early, and otherwise with True."""
    if not isinstance(statement, ast.If) or "isinstance(" in text.source_of(statement.test):
        return
    exits = isinstance(statement.body[-1], _EXITS)
    yield text.replacement("drop-guard", statement.test, "False" if exits else "True")


def expression_edits(text: SourceText, node: ast.AST) -> Iterator[Edit]:
    """Yield the edits of one expression node."""
    if isinstance(node, ast.BoolOp):
        neutral = "True" if isinstance(node.op, ast.And) else "False"
        for value in node.values:
            if "isinstance(" not in text.source_of(value):
                yield text.replacement("drop-case", value, neutral)
    elif isinstance(node, ast.comprehension):
        for condition in node.ifs:
            yield text.replacement("drop-case", condition, "True")
    elif isinstance(node, ast.Compare):
        yield from _comparison_edits(text, node)
    elif isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add | ast.Sub) and _is_one(node.right):
        halves = any(isinstance(child, ast.FloorDiv) for child in ast.walk(node.left))
        yield text.replacement("smaller-quorum" if halves else "off-by-one", node.right, "0")
    elif isinstance(node, ast.Call):
        yield from _bound_and_quorum_edits(text, node)


def _comparison_edits(text: SourceText, node: ast.Compare) -> Iterator[Edit]:
    left = node.left
    for operation, right in zip(node.ops, node.comparators, strict=True):
        symbols = _BOUNDARIES.get(type(operation))
        start, end = text.end(left), text.start(right)
        left = right
        if symbols is None or b"#" in text.source[start:end]:
            continue
        match = re.search(re.escape(symbols[0]).encode(), text.source[start:end])
        assert match is not None, "the operator must be between its operands"
        line = right.lineno - text.source.count(b"\n", start + match.start(), end)
        yield Edit(
            operator="boundary", start=start + match.start(), end=start + match.end(), text=symbols[1], line=line
        )


def _bound_and_quorum_edits(text: SourceText, call: ast.Call) -> Iterator[Edit]:
    """Replace `min(a, b)` or `max(a, b)` with one argument, and reduce a quorum `enough=n` by one."""
    if (
        callee_name(call) in ("min", "max")
        and isinstance(call.func, ast.Name)
        and len(call.args) == 2
        and not call.keywords
    ):
        for argument in call.args:
            yield text.replacement("drop-bound", call, f"({text.source_of(argument)})")
    for keyword in call.keywords:
        if keyword.arg == "enough" and not (isinstance(keyword.value, ast.Constant) and keyword.value.value is None):
            yield text.replacement("smaller-quorum", keyword.value, f"({text.source_of(keyword.value)}) - 1")


def _is_one(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and node.value == 1 and not isinstance(node.value, bool)
