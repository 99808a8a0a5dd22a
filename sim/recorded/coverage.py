"""Says what judges each write, and what is left out. A write that nothing judges is no pass."""

from collections.abc import Iterator, Sequence

from sim.recorded.baseline import Baseline
from sim.recorded.file_baseline import folded
from sim.recorded.files import Reply, Request
from sim.recorded.logins import ignore_entry_of, is_ignored
from sim.recorded.plan import is_harmless
from sim.recorded.state import Answer
from sim.scenario.schema import RequestsEntry
from sim.stores.table import SERVERS_BY_NAME

_NAMES_MAX = 8


def some_of(names: Sequence[str]) -> str:
    shown = ", ".join(names[:_NAMES_MAX])
    return shown if len(names) <= _NAMES_MAX else f"{shown} and {len(names) - _NAMES_MAX:,} more"


def excerpt_of(reply: Reply | None) -> list[str]:
    text = " ".join(reply.body.encode(errors="replace").decode().split())[:200] if reply else ""
    return [text] if text else []


def judges_of(baseline: Baseline, write: int) -> list[str]:
    """Return the kinds of evidence that change with a write, each with its names."""
    changed = baseline.changed_at(write)
    evidence = {
        "reads": baseline.reads_that_see(write),
        "tables": [part.short_name for part in changed if part.kind == "table"],
        "files": folded(baseline.files.changed_at(write)),
        "external effects": [part.name for part in changed if part.kind == "effect"],
    }
    return [f"{kind} ({some_of(names)})" for kind, names in evidence.items() if names]


def doubts_about(baseline: Baseline, options: RequestsEntry) -> dict[int, str]:
    """Return, by its number, why a write cannot pass.

    A write may be refused or change nothing on purpose, if another write of its name is judged.
    """
    requests, writes = baseline.requests, baseline.plan.writes
    judged = {requests[number - 1].name for number in writes if _is_judged(baseline, number)}
    doubts = {}
    for number in writes:
        request, answer = requests[number - 1], baseline.brisk.answers[number - 1]
        if baseline.is_ignored(request.name):
            continue
        advice = f'to go without it, add "{request.name}" to `requests.ignore`'
        if _has_failed(request, answer) and (request.recorded or request.name not in judged):
            got = ": ".join(
                (f"{request.place}: without faults, {request.name} gets {answer}", *excerpt_of(answer.outcome))
            )
            doubts[number] = f"{got}; {_cause_of(request, answer) or advice}"
        elif not (request.name in judged or _may_change_nothing(baseline, number) or "*" in options.ignore):
            doubts[number] = (
                f"nothing judges {request.name}, because no read, table, file or external effect changes with it; "
                f"record a read that shows it, or {advice}"
            )
    return doubts


def _is_judged(baseline: Baseline, number: int) -> bool:
    request, answer = baseline.requests[number - 1], baseline.brisk.answers[number - 1]
    return bool(judges_of(baseline, number)) and not _has_failed(request, answer)


def _may_change_nothing(baseline: Baseline, number: int) -> bool:
    request = baseline.requests[number - 1]
    was_refused = request.recorded is not None and request.recorded.status >= 300
    return is_harmless(request) or was_refused or number in baseline.plan.logins


def _has_failed(request: Request, answer: Answer) -> bool:
    """A redirect with 307 or 308 asks for the request again. In a HAR file, that is the next entry."""
    if request.recorded is not None:
        return request.recorded.status // 100 < answer.status // 100
    return answer.status >= 400 or answer.status in (301, 307, 308)


def _cause_of(request: Request, answer: Answer) -> str:
    has_login = any(key.lower() == "authorization" for key, _ in request.headers)
    if request.recorded is not None and answer.status in (401, 403) and not has_login:
        return (
            "the export has no Authorization header, which Chrome omits unless you choose the HAR with sensitive data"
        )
    if 300 <= answer.status < 400 and request.recorded is None and request.redirects == "ignore":
        return "the recorded client does not follow the redirect; give curl -L, or the final URL"
    return ""


def notes_on(baseline: Baseline, options: RequestsEntry, systems: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield a subject and a text for each note."""
    requests, variation = baseline.requests, baseline.variation
    judges: dict[str, list[str]] = {}
    for write in baseline.plan.writes:
        judges[requests[write - 1].name] = judges.get(requests[write - 1].name) or judges_of(baseline, write)
    for name, kinds in judges.items():
        yield f"judges of {name}", f"{name} is judged by {', '.join(kinds) or 'nothing'}"
    changed = baseline.changed_by(len(requests))
    shown = [part for part in variation.parts if part.kind == "read" or part in changed]
    hidden = [f"{part} ({some_of(columns)})" for part in shown if (columns := variation.hidden_columns[part])]
    if hidden:
        yield "columns", f"times and values that vary without faults are hidden in: {some_of(hidden)}"
    if varying := [*sorted(variation.varying_reads), *map(str, variation.varying)]:
        yield "varying", f"not compared, because they vary without faults: {', '.join(varying)}"
    yield from _notes_on_stores(baseline, options)
    for request, answer in zip(requests, baseline.brisk.answers, strict=True):
        if answer.reply is not None and answer.reply.is_open:
            yield f"stream of {request.name}", f"the stream of {request.name} had not ended after half of `timeout`"
    if baseline.plan.is_hurried:
        yield "pace", "the recording fails with long pauses, so slow background work is not compared"
    entries = set(map(ignore_entry_of, systems))
    if unmatched := [pattern for pattern in baseline.unmatched if pattern not in entries]:
        yield "ignore", f"`requests.ignore` matches nothing with {', '.join(unmatched)}"


def _notes_on_stores(baseline: Baseline, options: RequestsEntry) -> Iterator[tuple[str, str]]:
    tables = [part.name for part in baseline.changed_by(len(baseline.requests)) if part.kind == "table"]
    yield "compared", f"compared: {', '.join(tables) or 'no table'}"
    for system, accesses in baseline.plan.stores.accesses.items():
        if accesses or is_ignored(system, options):
            continue
        has_tables = any(table.startswith((f"{system}/", f"{system}.")) or "/" not in table for table in tables)
        what = f"the files of {system} are not compared, except its SQLite databases" if has_tables else ""
        advice = f"if it serves one of {', '.join(SERVERS_BY_NAME)}, give its URL under `requests.stores`"
        yield f"store {system}", what or f"{system} is not compared; {advice}"
    if groups := folded(baseline.files.changed_by(len(baseline.requests))):
        yield "files", f"files and objects compared: {some_of(groups)}"
    if groups := baseline.files.left_out:
        yield "other files", f"files not compared, because they are internal or vary without faults: {some_of(groups)}"
