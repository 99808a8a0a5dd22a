"""The `damage` fault: corrupts synced data on simulated disks. It leaves enough replicas intact for recovery."""

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Annotated, ClassVar, Literal

import pydantic

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, heal_all, log_uniform
from sim.faults.selectors import Selector, selector_for_replay
from sim.world.disk import Disk as NodeDisk
from sim.world.disk.faults import DamagedSector, DiskFaults
from sim.world.disk.inode import SECTOR
from sim.world.streams import Stream
from sim.world.world import World

Kind = Literal["rot", "unreadable", "misdirected"]
_KIND_WEIGHTS: Mapping[Kind, int] = {"rot": 3, "unreadable": 2, "misdirected": 1}
Count = Annotated[int, pydantic.Field(strict=True, ge=0, le=100_000)]


class Damage(Fault):
    """Damage stored data. The kind of damage is chosen at random from `kinds`.

    Healing makes unreadable sectors readable again, but does not repair other damage.
    """

    verb: ClassVar[str] = "damage"
    figure_style = FigureStyle(colour="#332288", hatch="xx..")
    example: ClassVar[str] = "{nodes: random:1, kinds: [unreadable]}"

    nodes: Selector = ("random:1",)
    """The nodes to hit."""
    files: str = "*"
    """A glob that selects the files."""
    kinds: Annotated[tuple[Kind, ...], pydantic.Field(min_length=1)] = tuple(_KIND_WEIGHTS)
    """rot: bits flip. unreadable: reads fail. misdirected: a write lands in the wrong place."""
    sound: Count | None = None
    """The number of servers per system whose disks are never damaged, so that the system can be expected to lose no
    data. By default, a majority.
    """
    sectors: Annotated[int, pydantic.Field(strict=True, ge=1, le=1000)] = 1
    """How many adjacent sectors become unreadable."""
    id_optional_fields: ClassVar[tuple[str, ...]] = ("sectors",)  # part of the fault's generated id only if set

    @classmethod
    def draw(cls, stream: Stream) -> "Damage":
        return cls.model_validate({"nodes": stream.weighted({"random:1": 3, "leader": 1}), "files": "*log*"})

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Damage":
        nodes = stream.weighted({"random:1": 3, "leader": 1})
        files = stream.weighted({"*": 1, "*log*": 1})
        return cls.model_validate({"nodes": nodes, "files": files, "sectors": log_uniform(stream, 1, 8)})

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("nodes", self.nodes)]

    def with_resolved_nodes(self, context: FaultContext) -> "Damage":
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def destroys_synced_data(self) -> bool:
        return True

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        targets: list[str] = []
        heals: list[Heal] = []
        for name in context.resolve(self.nodes):
            if not context.damaged_disks.may_damage(name, self.sound):
                context.skip_reason = f"{name} is one of the disks that stay whole"
                continue
            heal = self._damage(world.nodes[name].disk, context)
            if heal is not None:
                context.damaged_disks.add(name)
                targets.append(name)
                heals.append(heal)
        if not targets:
            return None
        context.targets = tuple(targets)
        is_located = {node for node, _, _ in context.damaged_sectors} == set(targets)
        context.impact = Impact(("damage",), sectors=tuple(context.damaged_sectors) if is_located else None)

        return lambda: heal_all(heals)

    def _damage(self, disk: NodeDisk, context: FaultContext) -> Heal | None:
        stream, faults = context.stream.child(disk.name), disk.faults
        kind = stream.weighted({kind: _KIND_WEIGHTS[kind] for kind in self.kinds})
        if kind == "misdirected":
            context.effect = "a write lands elsewhere"
            return faults.misdirect_writes(stream, files=self.files)
        first = (
            faults.flip_bits(stream, files=self.files, bits=4)
            if kind == "rot"
            else faults.make_unreadable(stream, files=self.files)
        )
        if first is None:
            context.skip_reason = f"no durable file matches {self.files!r}"
            return None
        count = self.sectors if kind == "unreadable" else 1
        context.damaged_sectors += [(disk.name, first.file, first.sector + offset) for offset in range(count)]
        if kind == "unreadable" and self.sectors > 1:
            return self._extend_unreadable(faults, first, context)
        context.effect = f"{'bits flip in' if kind == 'rot' else 'reads fail in'} sector {first.sector} of {first.file}"
        return (lambda: None) if kind == "rot" else lambda: faults.repair(first)

    def _extend_unreadable(self, faults: DiskFaults, first: DamagedSector, context: FaultContext) -> Heal:
        """Make the following sectors unreadable too, up to the end of the file."""
        last = min(first.sector + self.sectors, -(-len(first.inode.durable) // SECTOR))
        damaged = [replace(first, sector=sector) for sector in range(first.sector, last)]
        for damage in damaged:
            damage.inode.unreadable.add(damage.sector)
        context.effect = f"reads fail in {len(damaged)} sectors of {first.file}, from sector {first.sector}"
        return lambda: heal_all(partial(faults.repair, damage) for damage in damaged)
