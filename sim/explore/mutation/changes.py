"""Generates small changes to one source module, for mutation testing.

The name of a change depends only on the function that it is in, so it stays the same when other functions are edited.
"""

import ast
import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from hashlib import blake2b

from sim.explore.mutation.calls import callee_name, is_disk_call, is_instrumentation
from sim.explore.mutation.conditions import expression_edits, guard_edits
from sim.explore.mutation.equivalence import EquivalenceComment, equivalence_comments
from sim.explore.mutation.records import forgotten_fields, unsaved_fields
from sim.explore.mutation.statements import Function, deletions, reorderings
from sim.explore.mutation.text import Edit, SourceText
from sim.world.actor import Actor

Position = tuple[int, int]
"""The line and column of a statement."""


@dataclass(frozen=True)
class SourceChange:
    """One mutation. `before` and `after` hold the text of the affected lines."""

    name: str
    """The function, the operator and a counter, as in ``register.Server.put:drop-call:1``."""
    module: str
    function: str
    statement: Position
    edit: Edit
    before: str
    after: str
    equivalence_reason: str = ""
    """The reason from an ``# equivalent mutant`` comment; empty if there is none."""

    @property
    def line(self) -> int:
        return self.edit.line

    @property
    def operator(self) -> str:
        return self.edit.operator


def shuffle_key(change: SourceChange) -> bytes:
    """Return a sort key that shuffles changes in the same way in every process."""
    return blake2b(change.name.encode(), digest_size=8).digest()


@dataclass(frozen=True)
class ModuleSource:
    """A module of a model. `short_name` prefixes the names of its changes. `source` is UTF-8."""

    name: str
    short_name: str
    path: str
    source: bytes
    namespace: Mapping[str, object]


def changes_of(module: ModuleSource, is_left_out: Callable[[object, Function], bool]) -> Iterator[SourceChange]:
    """Yield the changes in source order.

    Skip workload code, the event handlers of checks (`@sees`), and functions for which `is_left_out(class, function)`
    is true.
    """
    text, tree = SourceText(module.source), ast.parse(module.source.decode())
    comments = equivalence_comments(module.source, module.path)
    saving_functions = frozenset(
        item.name for item in ast.walk(tree) if isinstance(item, Function) and _writes_to_disk(item)
    )
    workload = {item.name for item in ast.walk(tree) if isinstance(item, Function) and _is_workload(item)}
    for qualified, owner, function in _functions(tree.body, module.namespace):
        if is_left_out(owner, function) or function.name in workload or _is_check_handler(function):
            continue
        is_actor = isinstance(owner, type) and issubclass(owner, Actor)
        edits = set(_edits(text, function, module.namespace, saving_functions, is_actor=is_actor))
        counts: Counter[str] = Counter()
        for edit in sorted(edits, key=lambda item: (item.start, item.end, item.operator, item.text)):
            before, after = text.before_and_after(edit)
            if before == after or any(re.search(rf"\.{name}[(,)]", before) for name in workload):
                continue
            counts[edit.operator] += 1
            name = f"{module.short_name}.{qualified}:{edit.operator}:{counts[edit.operator]}"
            reason = _equivalence_reason(comments, text.lines(edit), edit.operator)
            position = _innermost_statement(text, function, edit)
            yield SourceChange(
                name=name,
                module=module.name,
                function=qualified,
                statement=position,
                edit=edit,
                before=before,
                after=after,
                equivalence_reason=reason,
            )


def _is_workload(function: Function) -> bool:
    """Whether a function records client operations. Such code belongs to the test, not to the protocol."""
    return any(isinstance(node, ast.Call) and callee_name(node) == "operation" for node in ast.walk(function))


def _is_check_handler(function: Function) -> bool:
    return any(callee_name(decorator) == "sees" for decorator in function.decorator_list)


def _writes_to_disk(function: Function) -> bool:
    return any(is_disk_call(node) for node in ast.walk(function))


def _functions(
    body: Sequence[ast.stmt], namespace: Mapping[str, object], prefix: str = "", owner: object = None
) -> Iterator[tuple[str, object, Function]]:
    """Yield (qualified name, class, syntax tree) for each function and method, but not for nested functions."""
    for node in body:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield f"{prefix}{node.name}", owner, node
        elif isinstance(node, ast.ClassDef):
            cls = namespace.get(node.name)
            yield from _functions(node.body, vars(cls) if isinstance(cls, type) else {}, f"{node.name}.", cls)


def _edits(
    text: SourceText,
    function: Function,
    namespace: Mapping[str, object],
    saving_functions: frozenset[str],
    *,
    is_actor: bool,
) -> Iterator[Edit]:
    for block in _blocks(function):
        yield from reorderings(text, block, function, saving_functions)
        for statement in block:
            if isinstance(statement, ast.Assert | ast.Raise | ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
                continue
            yield from deletions(text, statement, function, is_actor=is_actor)
            yield from guard_edits(text, statement)
            for node in _expressions(statement):
                yield from expression_edits(text, node)
                yield from unsaved_fields(text, node, namespace)
    yield from forgotten_fields(text, function, namespace)


def _blocks(function: ast.AST) -> Iterator[Sequence[ast.stmt]]:
    """Yield every list of statements in a function."""
    for node in ast.walk(function):
        for name in ("body", "orelse", "finalbody"):
            block = getattr(node, name, None)
            if isinstance(block, list) and block:
                yield block


def _expressions(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the expressions of a statement, skipping nested statements, f-strings and instrumentation."""
    for child in ast.iter_child_nodes(node):
        if not isinstance(
            child, ast.stmt | ast.ExceptHandler | ast.match_case | ast.JoinedStr
        ) and not is_instrumentation(child):
            yield child
            yield from _expressions(child)


def _innermost_statement(text: SourceText, function: Function, edit: Edit) -> Position:
    """Return the position of the innermost statement that contains the edit."""
    enclosing = [
        node
        for node in ast.walk(function)
        if isinstance(node, ast.stmt) and text.start(node) <= edit.start <= text.end(node) and node is not function
    ]
    innermost = max(enclosing, key=text.start)
    return innermost.lineno, innermost.col_offset


def _equivalence_reason(comments: Mapping[int, EquivalenceComment], lines: range, operator: str) -> str:
    matching = [comments[line] for line in lines if line in comments and comments[line].covers(operator)]
    return matching[0].reason if matching else ""
