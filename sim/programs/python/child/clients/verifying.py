"""Calls a client's method `verify` with the history, and reports the values in an `assert` that fails."""

import ast
import asyncio
import builtins
import gc
import inspect
import io
import os
import re
import reprlib
import sys
import threading
import traceback
from collections.abc import Awaitable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from functools import cache
from importlib.machinery import SourceFileLoader
from types import CodeType
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple

from sim.programs.python.child.concurrency.scheduler import scheduler
from sim.programs.python.child.diagnostics import abort_if_unsupported, format_error
from sim.programs.python.child.entry_points import load_entry_point
from sim.programs.python.child.locations import is_library_file

if TYPE_CHECKING:
    from sim.world.received import ReceivedRequest

_HELPER, _VALUES = "@seedstorm_assert", "@values"  # no source can spell these names
_TEXT_MAX = 400
_brief = reprlib.Repr()
_brief.maxlist = _brief.maxtuple = _brief.maxset = _brief.maxfrozenset = _brief.maxdict = 10
_brief.maxstring = _brief.maxother = 200


class Operation(NamedTuple):
    """One call of a verb. `outcome` is "ok", "fail" or "unknown". Times are seconds since the run began."""

    client: str
    verb: str
    key: Any
    arg: Any
    outcome: str
    result: Any
    began: float
    ended: float | None


class History(list[Operation]):
    """All operations in the order of their calls. Each method selects by outcome, and by verb if one is given."""

    verbs: ClassVar[Sequence[str]] = ()
    client_class: ClassVar[object] = None  # it may have verbs that its source does not show

    def ok(self, verb: str = "") -> list[Operation]:
        """Return the operations that were acknowledged."""
        return [op for op in self.of(verb) if op.outcome == "ok"]

    def failed(self, verb: str = "") -> list[Operation]:
        """Return the operations that were refused, and so must have had no effect."""
        return [op for op in self.of(verb) if op.outcome == "fail"]

    def unknown(self, verb: str = "") -> list[Operation]:
        """Return the operations that may have had an effect."""
        return [op for op in self.of(verb) if op.outcome == "unknown"]

    def of(self, verb: str = "") -> list[Operation]:
        selected = [op for op in self if verb in ("", op.verb)]
        if verb and not selected and verb not in self.verbs and not hasattr(self.client_class, verb):
            # No error: clients may share one `verify`, and another seed may record this name with `sim.operation`.
            known = ", ".join(sorted({*self.verbs, *(op.verb for op in self)}))
            text = f"verify selects {verb!r}, but no client has that verb; there are {known}"
            scheduler.simulator.post("note", f"selection of {verb!r}", text)
        return selected

    def requests(self, system: str = "") -> list["ReceivedRequest"]:
        """Return the HTTP requests that an external system, or any, has received until now."""
        from sim.world.received import ReceivedRequest

        systems, rows = scheduler.simulator.request("received")
        if not systems or (system and system not in systems):
            found = f"{system!r} keeps no records" if system else "no system keeps records"
            raise LookupError(f"{found}; only a system with `role: external` does")
        requests = (ReceivedRequest(*row) for row in rows)
        return [request for request in requests if system in ("", request.system)]


def run_verify(entry_point: str, rows: Sequence[Sequence[Any]], verbs: Sequence[str]) -> None:
    _explain_assertions(entry_point.partition(":")[0].partition(".")[0])
    history = History(Operation(*row) for row in rows)
    _watch_tasks()
    _watch_futures()
    try:
        client_class = load_entry_point(entry_point)
        History.verbs, History.client_class = verbs, client_class
        result = _call_verify(client_class, history)
        _raise_lost_failure()
    except BaseException as error:
        if (failure := _failed_assert(error)) is not None:
            statement, *values = getattr(failure, "explanation", ["an assertion fails"])
            text = f"{statement}: {_plain(str(failure))}" if str(failure) else statement
            scheduler.simulator.post("verified", "fail", _place(failure), text, values, _places(failure))
            return
        abort_if_unsupported(error)
        traceback.print_exc()
        text = f"it did not finish: {_plain(format_error(error))}"
        scheduler.simulator.post("verified", "error", _place(error), text, ())
    else:
        count = _Assert.executed  # these texts are part of the fingerprint
        if not count:
            scheduler.simulator.post("verified", "error", "", "it ran no `assert` statement", ())
        elif result is False:
            scheduler.simulator.post("verified", "error", "", "it returned False; expected `assert` statements", ())
        elif _Assert.passed:
            scheduler.simulator.post("verified", "pass", "", f"{count:,} assertion{'s' if count > 1 else ''} held", ())
        else:
            scheduler.simulator.post("verified", "error", "", "it ran no `assert` statement that held", ())


def _call_verify(client_class: Any, history: History) -> object:
    def call() -> Any:
        client = client_class()
        _Assert.passed = 0  # those of the import and the constructor say nothing about the run
        return client.verify(history)

    async def wait(pending: Awaitable[object] | None) -> object:
        return await (pending or call())

    if inspect.iscoroutinefunction(client_class.verify):
        return asyncio.run(wait(None))
    result = call()
    return asyncio.run(wait(result)) if inspect.isawaitable(result) else result  # as behind a decorator


def _watch_tasks() -> None:
    """Collect the failed assertions of tasks that nothing awaited."""
    report = asyncio.BaseEventLoop.default_exception_handler

    def on_error(loop: asyncio.BaseEventLoop, context: dict[str, Any]) -> None:
        _Assert.of_lost_tasks += filter(None, [_failed_assert(context.get("exception"))])
        report(loop, context)

    asyncio.BaseEventLoop.default_exception_handler = on_error  # type: ignore[method-assign,assignment]


def _watch_futures() -> None:
    """Forget a failed assertion that somebody takes from a thread's future. It is theirs to raise."""
    exception = Future.exception

    def taken(future: Future[object], timeout: float | None = None) -> BaseException | None:
        error = exception(future, timeout)
        if sys._getframe(1).f_globals.get("__name__") != Future.__module__:  # `wait` only peeks
            _Assert.of_threads.pop(id(error), None)
        return error

    Future.exception = taken  # type: ignore[method-assign,assignment]


def _raise_lost_failure() -> None:
    """Raise an assertion that has ended a task or a thread, and that nothing has looked at."""
    if _Assert.failed:
        gc.collect()  # a task reports its error when it is freed
    for error in _Assert.of_lost_tasks:
        raise error
    for error in _Assert.of_threads.values():
        caught_in = error.__traceback__ and error.__traceback__.tb_frame.f_globals.get("__name__")
        if caught_in in ("threading", "concurrent.futures.thread"):
            raise error


def _failed_assert(error: BaseException | None) -> AssertionError | None:
    """Look into groups too, as a TaskGroup raises them."""
    if isinstance(error, BaseExceptionGroup):
        return next(filter(None, map(_failed_assert, error.exceptions)), None)
    return error if isinstance(error, AssertionError) else None


def _place(error: BaseException) -> str:
    """Return the innermost line of the user's code."""
    return next(reversed(_places(error)), "")


def _places(error: BaseException) -> list[str]:
    """Return the lines of the user's code, outermost first. A path begins at its package, to be the same anywhere."""
    places = []
    for frame, line in traceback.walk_tb(error.__traceback__):
        path, package = frame.f_code.co_filename, frame.f_globals.get("__package__") or ""
        if not is_library_file(path) or _VALUES in frame.f_locals:
            places.append("/".join([*filter(None, package.split(".")), path.rpartition("/")[2]]) + f":{line}")
    return places


def _plain(text: str) -> str:
    """Shorten a text, and remove what must not reach the fingerprint."""
    return re.sub(r" at 0x[0-9a-f]+", "", text)[:_TEXT_MAX].encode(errors="backslashreplace").decode()


class _Assert:
    """One execution of an `assert` statement, which collects the values of its parts."""

    executed = passed = failed = 0
    of_threads: ClassVar[dict[int, AssertionError]] = {}  # by id
    of_lost_tasks: ClassVar[list[AssertionError]] = []

    def __init__(self, statement: str) -> None:
        self._statement = statement
        self._values: dict[str, object] = {}
        _Assert.executed += 1

    def held(self) -> None:
        _Assert.passed += 1

    def note(self, source: str, value: object) -> object:
        self._values[source] = value
        return value

    def error(self, *message: object) -> AssertionError:
        error = AssertionError(*message)
        lines = [f"{source} = {_brief.repr(value)}" for source, value in self._values.items()]
        vars(error)["explanation"] = [_plain(line) for line in (self._statement, *lines)]
        _Assert.failed += 1
        if threading.current_thread() is not threading.main_thread():
            _Assert.of_threads[id(error)] = error
        return error


class _Rewriter(ast.NodeTransformer):
    """Rewrites `assert` statements, as pytest does. Each part is still evaluated once, and in the same order."""

    def __init__(self, path: str) -> None:
        self._path = path

    def visit_Assert(self, node: ast.Assert) -> list[ast.stmt]:
        if isinstance(node.test, ast.Tuple) and node.test.elts:
            raise SyntaxError(
                "an `assert` of a tuple is always true; remove the parentheses", (self._path, node.lineno, 0, "")
            )
        begin = ast.Call(ast.Name(_HELPER, ast.Load()), [ast.Constant(f"assert {ast.unparse(node.test)}")], [])
        failure = ast.Raise(_call("error", *filter(None, [node.msg])))
        statements: list[ast.stmt] = [
            ast.Assign([ast.Name(_VALUES, ast.Store())], begin),
            ast.If(ast.UnaryOp(ast.Not(), _with_notes(node.test)), [ast.copy_location(failure, node)], []),
            ast.Expr(_call("held")),
            ast.Delete([ast.Name(_VALUES, ast.Del())]),
        ]
        return [ast.copy_location(statement, node) for statement in statements]


def _call(method: str, *arguments: ast.expr) -> ast.Call:
    return ast.Call(ast.Attribute(ast.Name(_VALUES, ast.Load()), method, ast.Load()), list(arguments), [])


def _with_notes(node: ast.expr) -> ast.expr:
    source = ast.Constant(ast.unparse(node))
    if isinstance(node, ast.Compare):
        node.left, *node.comparators = map(_with_notes, (node.left, *node.comparators))
    elif isinstance(node, ast.BoolOp):
        node.values = list(map(_with_notes, node.values))
    elif isinstance(node, ast.UnaryOp):
        node.operand = _with_notes(node.operand)
    elif not isinstance(node, ast.Constant):
        if isinstance(node, ast.BinOp):
            node.left, node.right = _with_notes(node.left), _with_notes(node.right)
        elif isinstance(node, ast.Call):
            node.args = [_with_notes(one) if isinstance(one, ast.Name) else one for one in node.args]
        return _call("note", source, node)
    return node


def _is_installed(path: str) -> bool:
    """Whether pip has put a file into another folder on the path, as with `--target`."""
    folders = (folder for folder in sys.path if path.startswith(str(folder)))
    return any(os.path.normpath(path) in _installed_files(folder) for folder in folders)


@cache
def _installed_files(folder: str) -> set[str]:
    """Use the import system's listing of the folder, and read as it does. Other calls would move fingerprints."""
    files: set[str] = set()
    for name in sorted(getattr(sys.path_importer_cache.get(folder), "_path_cache", ())):
        if name.endswith(".dist-info"):
            with suppress(OSError), io.open_code(os.path.join(folder, name, "RECORD")) as record:
                files.update(
                    os.path.normpath(os.path.join(folder, os.fsdecode(line.split(b",")[0]))) for line in record
                )
    return files


def _explain_assertions(package: str) -> None:
    """Rewrite the user's modules as they are imported. The client's `package` is one of them, even if installed."""
    get_code = SourceFileLoader.get_code

    def rewritten(loader: SourceFileLoader, name: str) -> CodeType | None:
        path = loader.get_filename(name)
        if name.partition(".")[0] != package and (is_library_file(path) or _is_installed(path)):
            return get_code(loader, name)
        tree = _Rewriter(path).visit(ast.parse(loader.get_data(path), path))
        code: CodeType = compile(ast.fix_missing_locations(tree), path, "exec", dont_inherit=True)
        return code

    setattr(builtins, _HELPER, _Assert)
    SourceFileLoader.get_code = rewritten  # type: ignore[method-assign,assignment]
