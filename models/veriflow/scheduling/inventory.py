"""The scheduler's view of the free GPUs on each node.

A device is free if it works, is not allocated in the ledger, and is not nominated to (reserved for) a preemptor.
"""

from typing import TYPE_CHECKING

from models.veriflow.objects import READY, Job, JobSpec, Member, Node
from models.veriflow.policy.placement import Assignment, Buckets, best_fit, fits

if TYPE_CHECKING:
    from models.veriflow.parts import Parts

Kind = tuple[str, int]
"""(GPU type, memory) of a node"""


class Inventory:
    """Groups nodes by their free devices. Call `recount` after changing a node, an allocation or a nomination."""

    def __init__(self, parts: "Parts") -> None:
        # `parts` supplies the class of each rule, so that mutation tests can replace it.
        self._gang_rule = parts.gang_rule()  # says how many members must be placed together
        self._nominations = parts.nominations()
        self.ledger = parts.ledger()
        self.nodes: dict[str, Node] = {}
        self.nominated: dict[tuple[str, int], str] = {}
        self.claims: dict[str, tuple[str, int]] = {}
        """The device of each claim: GPU memory held by something other than a job. Claims cannot be preempted."""
        self.buckets: dict[Kind, Buckets] = {}
        self._free_counts: dict[str, tuple[Kind, int]] = {}

    def is_usable(self, node: Node) -> bool:
        return node.state == READY and not node.cordoned and node.epoch > 0  # the epoch is 0 until it registers

    def free_devices(self, node: Node, job: str) -> list[int]:
        """Return the node's devices that `job` could use. `node.missing` lists the failed ones."""
        if not self.is_usable(node):
            return []
        return [
            device
            for device in self.ledger.free(node.name)
            if device not in node.missing and not self.is_reserved(node.name, device, job)
        ]

    def is_reserved(self, node: str, device: int, job: str) -> bool:
        return self._nominations.is_reserved_for_other(self.nominated.get((node, device)), job)

    def recount(self, name: str, job: str = "") -> None:
        """Update a node's bucket. Devices nominated to `job` count as free."""
        free_counts = self._free_counts.pop(name, None)
        node = self.nodes.get(name)
        if node is None:  # not listed yet; nodes are never removed
            return
        if free_counts is not None:
            kind, free = free_counts
            self.buckets[kind].discard((node.zone, name), free)
        if self.is_usable(node):
            kind = node.gpu_type, node.memory
            free = len(self.free_devices(node, job))
            self.buckets.setdefault(kind, Buckets()).add((node.zone, name), free)
            self._free_counts[name] = kind, free

    def usable_devices(self, spec: JobSpec) -> list[int]:
        """Return how many devices each suitable node would have free if no job ran."""
        shared = dict.fromkeys(self.claims.values())
        return [
            node.devices - len(node.missing) - sum(at == node.name and i not in node.missing for at, i in shared)
            for node in self.nodes.values()
            if self.is_usable(node) and node.gpu_type == spec.gpu_type and node.memory >= spec.memory
        ]

    def free_counts(self, spec: JobSpec) -> dict[str, tuple[Kind, int]]:
        """Return the kind and the number of free devices of each suitable node."""
        return {
            name: (kind, free)
            for name, (kind, free) in self._free_counts.items()
            if kind[0] == spec.gpu_type and kind[1] >= spec.memory
        }

    def buckets_for(self, spec: JobSpec) -> list[Buckets]:
        gpu_type = spec.gpu_type
        return [group for (kind, memory), group in self.buckets.items() if kind == gpu_type and memory >= spec.memory]

    def can_place(self, job: Job) -> bool:
        """Return whether `place` would succeed."""
        if job.nominated:
            return self.place(job) is not None
        return fits(self.buckets_for(job.spec), job.spec, self._gang_rule.min_members(job.spec))

    def place(self, job: Job) -> tuple[Member, ...] | None:
        """Choose nodes and devices for the whole gang, or return None. The job may use its own nominated devices."""
        nominated_nodes = dict.fromkeys(node for node, _ in job.nominated)
        for node in nominated_nodes:
            self.recount(node, job.name)
        members = self._assign(job)
        for node in nominated_nodes:
            self.recount(node)
        return members

    def _assign(self, job: Job) -> tuple[Member, ...] | None:
        spec = job.spec
        for count in range(spec.members, self._gang_rule.min_members(spec) - 1, -1):
            assignments = best_fit(self.buckets_for(spec), spec, count)
            if assignments is not None:
                return self._members(job, assignments)
        return None

    def _members(self, job: Job, assignments: list[Assignment]) -> tuple[Member, ...]:
        members = []
        gpus = job.spec.gpus
        for assignment in assignments:
            node = self.nodes[assignment.node]
            devices = self.free_devices(node, job.name)
            members += [
                Member(node.name, node.epoch, tuple(devices[i * gpus : (i + 1) * gpus]))
                for i in range(assignment.members)
            ]
        return tuple(members)
