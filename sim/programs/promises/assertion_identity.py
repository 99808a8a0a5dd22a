"""Names a failed assertion by its source text, so that the name survives edits to other lines."""

import ast
import re
from collections.abc import Sequence
from contextlib import suppress
from importlib.util import decode_source

from sim.output.error_text import error_gist
from sim.programs.promises.client_class import source_of

_Function = ast.FunctionDef | ast.AsyncFunctionDef
_COMMENT = re.compile(r"""('(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*")|#.*""")


def assertion_identity(stack: Sequence[str], text: str) -> str:
    """Return a name such as ``client.py, verify: assert total == 100, 'money is lost'``.

    `stack` has a ``package/file.py:LINE`` for each call that led to the assertion, because one `assert` in a helper
    stands for all its callers. `text` is what the client reported.
    """
    names = [_statement_name(place, text) for place in dict.fromkeys(stack)]  # a recursion counts once
    if names[-1] is None:
        names[-1] = ": ".join(filter(None, (stack[-1].rpartition(":")[0], error_gist(text))))
    return " > ".join(dict.fromkeys(filter(None, names)))


def _statement_name(place: str, text: str) -> str | None:
    file, _, line = place.rpartition(":")
    module = file.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    with suppress(OSError, SyntaxError, ValueError, ImportError):
        path = source_of(module) if file else None
        lines = "" if path is None else decode_source(path.read_bytes())
        if found := _statement_at(ast.parse(lines), int(line)):
            function, statement = found
            source = _source(statement, lines)
            twins = sorted(node.lineno for node in _simple_statements(function) if _source(node, lines) == source)
            ordinal = f" (number {twins.index(statement.lineno) + 1})" if twins[0] != statement.lineno else ""
            message = f" [{error_gist(text.partition(': ')[2] or text)}]" if _is_generic(function, statement) else ""
            return f"{file}, {function.name}: {source}{ordinal}{message}"
    return None


def _simple_statements(function: _Function) -> list[ast.stmt]:
    compound = ("body", "cases")
    statements = (node for node in ast.walk(function) if isinstance(node, ast.stmt))
    return [node for node in statements if not any(hasattr(node, field) for field in compound)]


def _statement_at(tree: ast.Module, line: int) -> tuple[_Function, ast.stmt] | None:
    """Return the innermost function that has this line, and its statement there."""
    for function in reversed([node for node in ast.walk(tree) if isinstance(node, _Function)]):
        for statement in _simple_statements(function):
            if statement.lineno <= line <= (statement.end_lineno or line):
                return function, statement
    return None


def _source(statement: ast.stmt, lines: str) -> str:
    """Return the text without what a formatter changes. `ast.unparse` would differ between versions of Python."""
    text = " ".join(_COMMENT.sub(r"\1", ast.get_source_segment(lines, statement) or "").replace('"', "'").split())
    return re.sub(r"(?<=[(\[{]) |,? (?=[)\]}])", "", text.replace(" \\ ", " "))


def _is_generic(function: _Function, statement: ast.stmt) -> bool:
    """A helper such as ``assert holds, message`` stands for many assertions, which only their messages tell apart."""
    if isinstance(statement, ast.Assert):
        parts = [statement.msg]
    else:
        parts = (
            [*statement.exc.args] if isinstance(statement, ast.Raise) and isinstance(statement.exc, ast.Call) else []
        )
    parameters = {argument.arg for argument in ast.walk(function.args) if isinstance(argument, ast.arg)}
    return any(isinstance(part, ast.Name) and part.id in parameters for part in parts)
