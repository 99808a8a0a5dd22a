"""Mutation operators for whole statements: delete a statement, swap two statements, or drop an `await`."""

import ast
from collections.abc import Iterator, Sequence

from sim.explore.mutation.calls import SEND_METHODS, callee_name, deletion_operator, is_instrumentation, persists
from sim.explore.mutation.text import Edit, SourceText

Function = ast.FunctionDef | ast.AsyncFunctionDef
_SIMPLE_STATEMENTS = (ast.Expr, ast.Assign, ast.AnnAssign, ast.AugAssign)
INITIALISERS = frozenset({"__init__", "on_start"})
"""Assignments in these functions are not deleted, because every run would end in an AttributeError."""


def deletions(text: SourceText, statement: ast.stmt, function: Function, *, is_actor: bool) -> Iterator[Edit]:
    """Delete a call, a state update or an error handler, or spawn a call instead of awaiting it."""
    if isinstance(statement, ast.Expr):
        value = statement.value
        awaited = value.value if isinstance(value, ast.Await) else value
        if (
            not isinstance(awaited, ast.Call)
            or is_instrumentation(awaited)  # only reports to checks or logs
            or ast.unparse(awaited).startswith("super()")
        ):
            return
        yield text.replacement(deletion_operator(awaited), statement, "pass")
        if isinstance(value, ast.Await) and is_actor and callee_name(awaited) != "sleep":
            yield text.replacement("no-wait", value, f"self.spawn({text.source_of(awaited)})")
    elif isinstance(statement, ast.Assign | ast.AugAssign) and function.name not in INITIALISERS:
        targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
        if all(isinstance(target, ast.Attribute | ast.Subscript) for target in targets):
            yield text.replacement("drop-update", statement, "pass")
    elif isinstance(statement, ast.Delete):
        yield text.replacement("drop-update", statement, "pass")
    elif isinstance(statement, ast.Try):
        for handler in statement.handlers:
            if not all(isinstance(child, ast.Pass | ast.Raise) for child in handler.body):
                yield text.replacement("ignore-error", handler.body[0], "pass", handler.body[-1])


def reorderings(
    text: SourceText, block: Sequence[ast.stmt], function: Function, saving_functions: frozenset[str]
) -> Iterator[Edit]:
    """Move a reply ahead of the preceding disk write, or swap two adjacent awaits.

    `saving_functions` names the module's functions that write to disk. A call to one of them counts as a disk write.
    """
    for index, first in enumerate(block):
        following = [
            later
            for later in block[index + 1 :]
            if not (isinstance(later, ast.Expr) and is_instrumentation(later.value))
        ]
        if not following or not isinstance(first, _SIMPLE_STATEMENTS):
            continue
        second = following[0]
        between = block[index : block.index(second)]
        reply = _early_reply(text, second, function)
        if reply and persists(first, saving_functions) and not _depends(second, first):
            yield _moved(text, "answer-before-save", between, second, reply)
        elif (
            isinstance(second, _SIMPLE_STATEMENTS)
            and _awaits(first)
            and _awaits(second)
            and not _depends(second, first)
        ):
            yield _moved(text, "swap-awaits", between, second, (text.source_of(second),))


def _early_reply(text: SourceText, statement: ast.stmt, function: Function) -> tuple[str, ...]:
    """Return source code that sends the statement's reply early, or () if the statement does not reply.

    For `return reply`, the result has two items: the early send, and a `return None` to replace the statement.
    """
    if isinstance(statement, ast.Expr) and callee_name(statement.value) in SEND_METHODS:
        return (text.source_of(statement),)
    is_handler = any(callee_name(decorator) == "on" for decorator in function.decorator_list)
    if isinstance(statement, ast.Return) and is_handler and statement.value is not None and len(function.args.args) > 1:
        if isinstance(statement.value, ast.Constant):
            return ()
        return f"self.reply({function.args.args[1].arg}, {text.source_of(statement.value)})", "return None"
    return ()


def _moved(
    text: SourceText, operator: str, before: Sequence[ast.stmt], moved: ast.stmt, pieces: tuple[str, ...]
) -> Edit:
    """Delete `moved`. Insert `pieces[0]` ahead of the statements in `before`, and the other pieces after them."""
    indent = "\n" + " " * before[0].col_offset
    written = indent.join([pieces[0], *map(text.source_of, before), *pieces[1:]])
    return text.replacement(operator, before[0], written, moved)


def _awaits(statement: ast.stmt) -> bool:
    return any(isinstance(node, ast.Await) for node in ast.walk(statement))


def _depends(later: ast.stmt, earlier: ast.stmt) -> bool:
    """Whether one of two statements uses a local name that the other binds."""
    bound, used = _names(earlier, ast.Store), _names(later, ast.Load)
    return bool(bound & used or _names(later, ast.Store) & _names(earlier, ast.Load))


def _names(statement: ast.stmt, context: type[ast.expr_context]) -> set[str]:
    return {node.id for node in ast.walk(statement) if isinstance(node, ast.Name) and isinstance(node.ctx, context)}
