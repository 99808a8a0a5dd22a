"""The base class of the LLM serving invariants, and the uncached reference outputs that they share."""

from collections.abc import Callable
from typing import NamedTuple

from models.llm_cache.events import Asked
from models.llm_cache.protocol import inference, tokens
from models.llm_cache.protocol.messages import Origin
from models.llm_cache.settings import Settings
from sim import SECOND, Emitted, RunRecord, System
from sim.invariants import Invariant, node_and_time, sees

BACKLOG_TIME = SECOND
"""A node's timers and events may still be late for this long after a disk fault."""
Excuse = Callable[[RunRecord, Emitted, Emitted], bool]
"""Says whether the faults of a run explain what a node did between an earlier and a later event."""


class ServingInvariant(Invariant):
    """An invariant that knows the model's settings."""

    def __init__(self, system: System[Settings]) -> None:
        self.settings = system.parameters

    def fail(self, emitted: Emitted, variant: str, problem: str, *earlier: Emitted | None) -> None:
        """Report a violation, adding the node and time of the event to the message."""
        self.report_violation(emitted, f"{problem}: {node_and_time(emitted)}", *earlier, variant=variant)


class ExcusableInvariant(ServingInvariant):
    """An invariant that excuses some violations if a fault hit the node that emitted the event.

    The faults are known only after the run, so these violations are reported at the end.
    """

    def __init__(self, system: System[Settings]) -> None:
        super().__init__(system)
        self._suspects: list[tuple[Emitted, str, str, Emitted, tuple[Excuse, ...]]] = []

    def disk_lost(self, record: RunRecord, earlier: Emitted, emitted: Emitted) -> bool:
        """Return whether a fault has damaged the disk of the emitting node, or wiped it since `earlier`."""
        return bool(record.disturbances.causing("damage").losing(emitted.node, earlier.t_ns, emitted.t_ns))

    def started_without_state(self, record: RunRecord, _: Emitted, emitted: Emitted) -> bool:
        """Return whether the emitting node may have lost the version and the epoch that it had saved.

        The node then behaves like a new one until it has learned them again, which may be after further restarts.
        """
        return bool(record.disturbances.damaging(emitted.node).during(0, emitted.t_ns))

    def fail_unless(self, emitted: Emitted, variant: str, problem: str, earlier: Emitted, *excuses: Excuse) -> None:
        """Report a violation at the end of the run, unless one of the excuses holds."""
        self._suspects.append((emitted, variant, problem, earlier, excuses))

    def at_end(self, record: RunRecord) -> None:
        for emitted, variant, problem, earlier, excuses in self._suspects:
            if not self.excused(any(excuse(record, earlier, emitted) for excuse in excuses)):
                self.fail(emitted, variant, problem, earlier)


def off_by(error_ns: int, since_ns: int) -> Excuse:
    """Return the excuse that faults since `since_ns` have made the node's timers or events this late, or this early."""

    def excuse(record: RunRecord, _: Emitted, emitted: Emitted) -> bool:
        faults = record.disturbances.on(emitted.node)
        disks = faults.causing("slow-disk", "disk-error").with_recovery(BACKLOG_TIME, tolerated_ns=0)
        return (faults.causing("paused", "clock") | disks).explain(error_ns, since_ns, emitted.t_ns)

    return excuse


class _Turn(NamedTuple):
    """The last evaluated request of a session. `text` is its prompt plus its output."""

    key: tuple[Origin, int, int]  # (tenant and model, model version, tokens per block)
    prompt: bytes
    text: bytes
    kv_digests: list[bytes]

    def common_kv_digests(self, prompt: bytes, block_tokens: int) -> list[bytes]:
        if prompt.startswith(self.text):
            return self.kv_digests
        if prompt.startswith(self.prompt):
            return self.kv_digests[: tokens.count(self.prompt) // block_tokens]
        return []


class UncachedResults:
    """Computes the correct results of requests on demand, once for all checks."""

    def __init__(self) -> None:
        self.requests: dict[str, Emitted[Asked]] = {}
        self._results: dict[tuple[str, int], tuple[bytes, list[bytes]]] = {}
        self._last_turns: dict[str, _Turn] = {}

    def evaluate(self, request: str, version: int, block_tokens: int) -> tuple[bytes, list[bytes]]:
        """Return the request's correct output under a model version, and the digests of its KV blocks.

        There is one digest for each full block of the prompt followed by the output.
        """
        result = self._results.get((request, version))
        if result is None:
            event = self.requests[request].event
            key, last = (event.origin, version, block_tokens), self._last_turns.get(event.session)
            known = last.common_kv_digests(event.prompt, block_tokens) if last is not None and last.key == key else []
            weights = inference.weights(event.origin.model, version, event.origin.adapter)
            # `known` holds digests from the previous turn. Reusing them saves time and does not change the result.
            text, kv_digests = inference.generate_uncached(event.prompt, event.max_new, block_tokens, weights, known)
            self._last_turns[event.session] = _Turn(key, event.prompt, text, kv_digests)
            result = self._results[request, version] = (text[len(event.prompt) :], kv_digests)
        return result


class UsesUncachedResults(ServingInvariant):
    """An invariant that needs the clients' requests or their correct results."""

    def __init__(self, system: System[Settings]) -> None:
        super().__init__(system)
        self.uncached = system.shared(UncachedResults)

    @sees(Asked)
    def record_request(self, emitted: Emitted[Asked]) -> None:
        self.uncached.requests.setdefault(emitted.event.request, emitted)
