"""End-to-end checks of the AI stack's answers: sources, freshness, tenant isolation and reports of lost quality."""

from models import rfid_moe, smartsearch
from models.stack.events import Answered, PortCalled, Retrieved, TextFetched
from models.stack.protocol.ports.cache_inference import UncachedModel
from models.stack.protocol.ports.expert_inference import FALLBACK_DESCRIPTIONS
from sim import Emitted, RunRecord
from sim.checks import Op
from sim.invariants import Invariant, node_and_time, sees


class AnswerGrounded(Invariant):
    """An answer cites only documents that were READY (searchable) and belonged to its tenant when they were retrieved.

    Unless the answer is marked as degraded (of reduced quality), its text equals the LLM's uncached output.
    """

    name = "answer-grounded"
    claim = "every answer cited READY documents of its tenant and matched its prompt"
    not_judged_reason = "no question reached retrieval"

    def __init__(self, uncached: UncachedModel) -> None:
        self._uncached = uncached
        self._tenants: dict[int, str] = {}
        self._ready: set[int] = set()
        self._retrieved: dict[str, set[int]] = {}

    @sees(smartsearch.Accepted)
    def on_accepted(self, emitted: Emitted[smartsearch.Accepted]) -> None:
        self._tenants[emitted.event.doc] = emitted.event.tenant

    @sees(smartsearch.Ready)
    def on_published(self, emitted: Emitted[smartsearch.Ready]) -> None:
        self._ready.add(emitted.event.doc)

    @sees(Retrieved)
    def on_retrieved(self, emitted: Emitted[Retrieved]) -> None:
        event = emitted.event
        self.judged = True
        self._retrieved.setdefault(event.operation, set()).update(event.documents)
        for doc in event.documents:
            start = f"{event.operation} of {event.tenant} retrieved document {doc} ({node_and_time(emitted)})"
            if doc not in self._ready:
                self.report_violation(emitted, f"{start}, which was not READY", variant="not-ready")
            elif self._tenants.get(doc) != event.tenant:
                self.report_violation(emitted, f"{start}, which belongs to another tenant", variant="wrong-tenant")

    @sees(Answered)
    def on_answered(self, emitted: Emitted[Answered]) -> None:
        event = emitted.event
        start = f"the answer to {event.operation} ({node_and_time(emitted)})"
        unknown = set(event.documents) - self._retrieved.setdefault(event.operation, set())
        if unknown:
            sentence = f"{start} cites document {min(unknown)}, which was not retrieved for it"
            self.report_violation(emitted, sentence, variant="not-retrieved")
        if not event.degraded and event.text != self._uncached(event.prompt, event.version):
            sentence = f"{start} does not match its prompt and is not marked as degraded"
            self.report_violation(emitted, sentence, variant="wrong-text")


class TenantIsolation(Invariant):
    """Work for one tenant never accesses the bucket or the documents of another."""

    name = "tenant-isolation-end-to-end"
    claim = "no call accessed another tenant's data"

    def __init__(self) -> None:
        self._accepted: dict[int, Emitted[smartsearch.Accepted]] = {}

    @sees(smartsearch.Accepted)
    def on_accepted(self, emitted: Emitted[smartsearch.Accepted]) -> None:
        self._accepted[emitted.event.doc] = emitted

    @sees(PortCalled)
    def on_call(self, emitted: Emitted[PortCalled]) -> None:
        call = emitted.event
        if call.port == "objects" and call.place != call.tenant:  # `place` is the bucket, named after its tenant
            sentence = f"{node_and_time(emitted)} accessed the bucket {call.place} for {call.tenant} (key {call.key})"
            self.report_violation(emitted, sentence, variant="bucket")

    @sees(TextFetched, Retrieved, Answered)
    def on_documents_read(self, emitted: Emitted[TextFetched | Retrieved | Answered]) -> None:
        event = emitted.event
        for doc in (event.doc,) if isinstance(event, TextFetched) else event.documents:
            accepted = self._accepted.get(doc)
            owner = None if accepted is None else accepted.event.tenant
            if owner != event.tenant:
                sentence = f"{event.tenant} received document {doc}, whose owner is {owner} ({node_and_time(emitted)})"
                self.report_violation(emitted, sentence, accepted, variant="document")


class DegradedTagged(Invariant):
    """An answer lists exactly the reasons for degradation that retrieval and the mixture-of-experts layer reported.

    If a step was retried, the reasons of any one of its attempts are acceptable.
    """

    name = "degraded-tagged"
    claim = "every answer was marked as degraded if and only if a lower layer reported that"
    not_judged_reason = "no question was answered"

    def __init__(self) -> None:
        self._retrievals: dict[str, list[Emitted[Retrieved]]] = {}
        self._expert_replies: dict[str, list[Emitted[rfid_moe.RequestCompleted]]] = {}

    @sees(Retrieved)
    def on_retrieved(self, emitted: Emitted[Retrieved]) -> None:
        self._retrievals.setdefault(emitted.event.operation, []).append(emitted)

    @sees(rfid_moe.RequestCompleted)
    def on_expert_reply(self, emitted: Emitted[rfid_moe.RequestCompleted]) -> None:
        if not emitted.event.failed:
            # The id starts with the operation, whose client has a slash in its name if the expert's node has one.
            parts = emitted.event.request.split("/")[: 1 + emitted.node.count("/")]
            self._expert_replies.setdefault("/".join(parts), []).append(emitted)

    @sees(Answered)
    def on_answered(self, emitted: Emitted[Answered]) -> None:
        self.judged = True
        operation, reasons = emitted.event.operation, list(emitted.event.degraded)
        retrievals, replies = self._retrievals.get(operation, []), self._expert_replies.get(operation, [])
        fallbacks = [[FALLBACK_DESCRIPTIONS[level] for level in reply.event.reasons] for reply in replies] or [[]]
        acceptable = [[*retrieval.event.degraded, *fallback] for retrieval in retrievals for fallback in fallbacks]
        if reasons not in acceptable:
            start = f"the answer to {operation} ({node_and_time(emitted)}) gives the reasons {reasons}"
            self.report_violation(
                emitted, f"{start}, but the lower layers reported {acceptable}", *retrievals, *replies
            )


class RetrievalFresh(Invariant):
    """A retrieval that is not marked as degraded takes into account every document that has been READY for `ttl` ns.

    So the search service must have answered the question after the tenant's last such document became READY. The time
    counts back from the client's call. The search service's own checks judge that answer.
    A worker's slow clock excuses as much as it has lost.
    """

    name = "retrieval-fresh"
    claim = "every retrieval knew the documents that were READY before the cache's time to live"
    events_under_test = (Retrieved,)

    def __init__(self, ttl: int) -> None:
        self._ttl = ttl
        self._tenants: dict[int, str] = {}
        self._ready: dict[int, Emitted[smartsearch.Ready]] = {}
        self._searches_ns: dict[tuple[str, str], list[int]] = {}  # by (tenant, question)
        self._retrievals: list[Emitted[Retrieved]] = []

    @sees(smartsearch.Accepted)
    def on_accepted(self, emitted: Emitted[smartsearch.Accepted]) -> None:
        self._tenants[emitted.event.doc] = emitted.event.tenant

    @sees(smartsearch.Ready)
    def on_published(self, emitted: Emitted[smartsearch.Ready]) -> None:
        self._ready.setdefault(emitted.event.doc, emitted)

    @sees(smartsearch.Found)
    def on_searched(self, emitted: Emitted[smartsearch.Found]) -> None:
        self._searches_ns.setdefault((emitted.event.tenant, emitted.event.query), []).append(emitted.t_ns)

    @sees(Retrieved)
    def on_retrieved(self, emitted: Emitted[Retrieved]) -> None:
        if not emitted.event.degraded:
            self._retrievals.append(emitted)

    def at_end(self, record: RunRecord) -> None:
        calls: dict[object, Op] = {}
        for op in record.history:
            calls.setdefault(op.key, op)  # a restarted client reuses its ids
        for retrieval in self._retrievals:
            tenant, operation = retrieval.event.tenant, retrieval.event.operation
            call = calls[f"{tenant}/{operation}"]
            searches_ns = self._searches_ns.get((tenant, str(call.arg)), ())
            searched_ns = max((t_ns for t_ns in searches_ns if t_ns <= retrieval.t_ns), default=0)
            for doc, ready in self._ready.items():
                overdue_ns = call.call_ns - self._ttl - ready.t_ns
                if self._tenants.get(doc) != tenant or ready.t_ns <= searched_ns or overdue_ns <= 0:
                    continue
                slowed_ns = record.disturbances.on(retrieval.node).timer_error_ns(searched_ns, retrieval.t_ns)
                if not self.excused(overdue_ns <= slowed_ns):
                    sentence = f"{operation} ({node_and_time(retrieval)}) used a search from before document {doc}"
                    self.report_violation(retrieval, f"{sentence} became READY ({node_and_time(ready)})", ready)
