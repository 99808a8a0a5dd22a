"""Measures statement coverage for mutation testing, by compiling probes into the model.

A probe is an inserted call that reports its statement as reached. This method works on every Python version. Only
statements that can be mutated get a probe, so the overhead is small.
"""

import ast
from collections.abc import Iterable, Mapping
from types import CodeType

from sim.explore.mutation.changes import Position

PROBE_FUNCTION_NAME = "_seedstorm_reached"
"""A probe calls this global function with the id of its statement."""


def assign_statement_ids(locations: Iterable[tuple[str, Position]]) -> dict[tuple[str, Position], int]:
    """Number the distinct (module, position) pairs from 1."""
    return {location: number for number, location in enumerate(sorted(set(locations)), 1)}


def compile_with_probes(source: bytes, path: str, statement_ids: Mapping[Position, int]) -> CodeType:
    """Compile a module with a probe before each statement in `statement_ids`."""
    tree = ast.parse(source.decode(), path)
    for node in ast.walk(tree):
        for name in ("body", "orelse", "finalbody"):
            block = getattr(node, name, None)
            if isinstance(block, list):
                block[:] = [probed for statement in block for probed in _with_probe(statement, statement_ids)]
    return compile(tree, path, "exec", dont_inherit=True)


def _with_probe(statement: ast.stmt, statement_ids: Mapping[Position, int]) -> list[ast.stmt]:
    number = statement_ids.get((statement.lineno, statement.col_offset))
    if number is None or isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
        return [statement]
    call = ast.Expr(ast.Call(ast.Name(PROBE_FUNCTION_NAME, ast.Load()), [ast.Constant(number)], []))
    return [ast.fix_missing_locations(ast.copy_location(call, statement)), statement]
