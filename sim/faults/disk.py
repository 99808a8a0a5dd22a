"""The `disk` fault: makes a simulated disk fail or fake its syncs, corrupt data, or be full, slow or read-only."""

from collections.abc import Callable
from typing import Annotated, ClassVar, Literal

import pydantic

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, chosen_option, heal_all, log_uniform
from sim.faults.selectors import Selector, max_servers_matched, selector_for_replay
from sim.world.disk import Disk as NodeDisk
from sim.world.quantities import Duration, Size
from sim.world.streams import Stream
from sim.world.world import World

Count = Annotated[int, pydantic.Field(strict=True, ge=1, le=1000)]
_KINDS = (
    "failing_fsync", "lying_fsync", "lost_write", "misdirected_write", "bit_rot", "unreadable", "full", "slow",
    "stall", "read_only",
)  # fmt: skip


class Disk(Fault):
    """Inject one of the following disk faults on the selected nodes.

    Healing does not restore lost data.
    """

    verb: ClassVar[str] = "disk"
    figure_style = FigureStyle(colour="#0072B2", hatch="\\\\\\")
    retargetable = True  # a search may move the fault to other nodes
    example: ClassVar[str] = "{nodes: random:1, slow: 20}"

    nodes: Selector = ("random:1",)
    """The nodes to hit."""
    files: str = "*"
    """A glob that selects the files."""
    where: Literal["head", "middle", "tail", "any"] = "any"
    """The part of the file that `bit-rot` and `unreadable` affect."""
    pages: Literal["clean", "revert", "retain"] = "clean"
    """What happens to the pages that `failing-fsync` left unwritten: they are marked clean, reverted, or kept dirty."""
    failing_fsync: Count | None = pydantic.Field(None, alias="failing-fsync")
    """This many syncs fail."""
    lying_fsync: pydantic.StrictBool = pydantic.Field(False, alias="lying-fsync")
    """Syncs report success while the data is still in the device's volatile cache."""
    lost_write: Count | None = pydantic.Field(None, alias="lost-write")
    """The number of synced writes in which one sector is lost."""
    misdirected_write: Count | None = pydantic.Field(None, alias="misdirected-write")
    """The number of synced writes in which one sector is written to the wrong place."""
    bit_rot: Count | None = pydantic.Field(None, alias="bit-rot")
    """Flip up to this many bits in one sector."""
    unreadable: pydantic.StrictBool = False
    """A sector cannot be read until it is rewritten."""
    full: Size | None = None
    """Limit the free disk space to this size."""
    slow: Count | None = None
    """Multiply the disk's latencies by this factor."""
    stall: Duration | None = None
    """No disk operation completes for this duration."""
    read_only: pydantic.StrictBool = pydantic.Field(False, alias="read-only")
    """All changes fail."""

    @pydantic.model_validator(mode="after")
    def _one_kind(self) -> "Disk":
        chosen_option(self, _KINDS)
        return self

    @classmethod
    def draw(cls, stream: Stream) -> "Disk":
        """Draw a slow, stalled, failing or full disk. No synced data is lost, so every protocol must survive it."""
        kind = stream.weighted({"slow": 3, "stall": 2, "failing-fsync": 2, "full": 1})
        forms: dict[str, object] = {
            "slow": stream.between(5, 200),
            "stall": f"{stream.between(50, 2000)}ms",
            "failing-fsync": stream.between(1, 2),
            "full": f"{stream.between(0, 2000)}B",
        }
        nodes = stream.weighted({"random:1": 2, "leader": 2})
        return cls.model_validate({"nodes": nodes, kind: forms[kind]})

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Disk":
        """Like `draw`, but with more full disks, which have 0 to 64 KiB left."""
        if stream.below(3):
            return cls.draw(stream)
        return cls.model_validate({"nodes": "random:1", "full": f"{log_uniform(stream, 1, 65_536) - 1}B"})

    def max_unavailable(self, servers: int) -> int:
        return max_servers_matched(self.nodes, servers) if self.may_crash_process() else 0

    def may_crash_process(self) -> bool:
        """Return whether the fault may crash its nodes. By default, a node crashes when its disk returns an error."""
        return bool(self.failing_fsync or self.full is not None or self.read_only)

    def destroys_synced_data(self) -> bool:
        return bool(self.lying_fsync or self.lost_write or self.misdirected_write or self.bit_rot or self.unreadable)

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("nodes", self.nodes)]

    def with_resolved_nodes(self, context: FaultContext) -> "Disk":
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        heals: list[tuple[str, Heal]] = []
        for name in context.resolve(self.nodes):
            heal = self._break(world.nodes[name].disk, context, world)
            if heal is not None:
                heals.append((name, heal))
                if self.destroys_synced_data():
                    context.damaged_disks.add(name)
        if not heals:
            return None
        context.targets = tuple(name for name, _ in heals)
        context.impact = self._impact(context)

        return lambda: heal_all(heal for _, heal in heals)

    def _impact(self, context: FaultContext) -> Impact:
        if self.destroys_synced_data():
            hides_loss = bool(self.lying_fsync or self.lost_write)
            return Impact(("damage",), sectors=tuple(context.damaged_sectors) or None, hides_loss=hides_loss)
        if self.failing_fsync:
            return Impact(("disk-error", "failed-sync"))
        return Impact(("disk-error",)) if self.may_crash_process() else Impact(("slow-disk",), delay_ns_max=self.stall)

    def _break(self, disk: NodeDisk, context: FaultContext, world: World) -> Heal | None:
        kind = chosen_option(self, _KINDS)
        injectors: dict[str, Callable[[NodeDisk, FaultContext], Heal | None]] = {
            "failing_fsync": self._fail_syncs,
            "lying_fsync": self._fake_syncs,
            "lost_write": self._lose_writes,
            "misdirected_write": self._misdirect_writes,
            "bit_rot": self._flip_bits,
            "unreadable": self._make_unreadable,
            "full": self._fill,
            "slow": self._slow,
            "stall": lambda disk, _: self._stall(disk, world),
            "read_only": self._make_read_only,
        }
        return injectors[kind](disk, context)

    def _fail_syncs(self, disk: NodeDisk, context: FaultContext) -> Heal:
        stream = context.stream.child(disk.name)
        return disk.faults.fail_syncs(stream, files=self.files, times=self.failing_fsync, pages=self.pages)

    def _fake_syncs(self, disk: NodeDisk, context: FaultContext) -> Heal:  # noqa: ARG002
        return disk.faults.fake_syncs(files=self.files)

    def _lose_writes(self, disk: NodeDisk, context: FaultContext) -> Heal:
        stream = context.stream.child(disk.name)
        return disk.faults.lose_writes(stream, files=self.files, times=self.lost_write or 0)

    def _misdirect_writes(self, disk: NodeDisk, context: FaultContext) -> Heal:
        stream = context.stream.child(disk.name)
        return disk.faults.misdirect_writes(stream, files=self.files, times=self.misdirected_write or 0)

    def _flip_bits(self, disk: NodeDisk, context: FaultContext) -> Heal | None:
        stream = context.stream.child(disk.name)
        damaged = disk.faults.flip_bits(stream, files=self.files, where=self.where, bits=self.bit_rot or 0)
        if damaged is None:
            context.skip_reason = f"no durable file matches {self.files!r}"
            return None
        context.damaged_sectors.append((disk.name, damaged.file, damaged.sector))
        context.effect = f"{damaged.bits} bits in sector {damaged.sector} of {damaged.file}"
        return _no_op

    def _make_unreadable(self, disk: NodeDisk, context: FaultContext) -> Heal | None:
        damaged = disk.faults.make_unreadable(context.stream.child(disk.name), files=self.files, where=self.where)
        if damaged is None:
            context.skip_reason = f"no durable file matches {self.files!r}"
            return None
        context.damaged_sectors.append((disk.name, damaged.file, damaged.sector))
        context.effect = f"sector {damaged.sector} of {damaged.file}"
        return lambda: disk.faults.repair(damaged)

    def _fill(self, disk: NodeDisk, context: FaultContext) -> Heal:  # noqa: ARG002
        return disk.faults.fill(self.full or 0)

    def _slow(self, disk: NodeDisk, context: FaultContext) -> Heal:  # noqa: ARG002
        return disk.faults.slow(self.slow or 1)

    def _stall(self, disk: NodeDisk, world: World) -> Heal:
        unstall = disk.faults.stall()
        world.at(world.now + (self.stall or 0), unstall)
        return unstall

    def _make_read_only(self, disk: NodeDisk, context: FaultContext) -> Heal:  # noqa: ARG002
        return disk.faults.make_read_only()


def _no_op() -> None:
    """Do nothing, because bit rot cannot be healed."""
