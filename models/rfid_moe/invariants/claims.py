"""Checks that a mixture-of-experts cluster gives other workloads the VRAM that they claim."""

from models.rfid_moe.events import ClaimGranted, ClaimReleased, ClaimRequested, VramUsage
from models.rfid_moe.settings import Settings
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees


class ClaimsServed(Invariant):
    """The ledger (the store of VRAM reservations) must grant a claim as soon as the claim fits.

    While a claim waits, the ledger must not reserve that node's memory for shards (copies of experts). If a node has
    only one claim and no fault interferes, the cluster must free the memory within `service_within`.
    """

    name = "claims-served"
    claim = "every claim of another workload was granted as soon as possible"
    events_under_test = (ClaimRequested,)

    def __init__(self, settings: Settings) -> None:
        self._diskless_count = settings.controllers + settings.dispatchers
        self._within_ns = settings.service_within
        self._tolerated_ns = settings.beat // 10
        self._waiting: dict[int, Emitted[ClaimRequested]] = {}
        self._nodes: dict[int, str] = {}  # the node of each claim that is not released
        self._released: set[int] = set()
        self._contended: set[int] = set()
        self._waits: list[tuple[Emitted[ClaimRequested], int]] = []
        self._usage: dict[str, Emitted[VramUsage]] = {}

    @sees(ClaimRequested)
    def on_request(self, emitted: Emitted[ClaimRequested]) -> None:
        event = emitted.event
        if event.claim in self._released:  # this event waits for a disk sync, so the release can overtake it
            return
        if others := [claim for claim, node in self._nodes.items() if node == event.of]:
            self._contended.update((event.claim, *others))
        self._waiting[event.claim], self._nodes[event.claim] = emitted, event.of

    @sees(ClaimGranted, ClaimReleased)
    def on_wait_ended(self, emitted: Emitted[ClaimGranted | ClaimReleased]) -> None:
        claim = emitted.event.claim
        if request := self._waiting.pop(claim, None):
            self._waits.append((request, emitted.t_ns))
        if isinstance(emitted.event, ClaimReleased):
            self._released.add(claim)
            self._nodes.pop(claim, None)

    @sees(VramUsage)
    def on_usage(self, emitted: Emitted[VramUsage]) -> None:
        event = emitted.event
        last, self._usage[event.of] = self._usage.get(event.of, emitted), emitted
        has_reserved = last.incarnation == emitted.incarnation and event.rows > last.event.rows
        for request in self._waiting.values():
            if request.event.of != event.of:
                continue
            subject = f"claim {request.event.claim} waits for {event.of} ({node_and_time(emitted)})"
            if event.rows + event.claimed + request.event.size <= event.total:
                self.report_violation(emitted, f"{subject}, although it fits", request, variant="not-granted")
            elif has_reserved:
                self.report_violation(emitted, f"{subject}, but a shard got the memory", request, variant="overtaken")

    def at_end(self, record: RunRecord) -> None:
        with_disks = (record.servers[0], *record.servers[1 + self._diskless_count :])  # the ledger and the experts
        for request, until_ns in [*self._waits, *((request, record.end_ns) for request in self._waiting.values())]:
            due = request.t_ns + self._within_ns
            # Scenarios inject each claim as a fault of kind `call` on the ledger. Such faults excuse nothing.
            faults = record.disturbances.among(record.servers).exceeding(self._tolerated_ns)
            recent = faults.during(request.t_ns - self._within_ns, due)  # the cluster has recovered from earlier ones
            faults = recent | faults.on(with_disks).causing("damage").during(0, due)
            others = [item for item in faults if item.fault.kind != "call" or request.node not in item.fault.targets]
            if until_ns > due and request.event.claim not in self._contended and not self.excused(others):
                detail = f"claim {request.event.claim} on {request.event.of} was not granted by {format_ns(due)}"
                self.report_violation(due, detail, request, variant="starved")
