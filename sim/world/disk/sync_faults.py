"""Completes a sync on a faulty simulated disk. The sync fails, fakes success, or loses or misdirects a sector.

Failing syncs follow what Rebello and others measured in file systems ("Can Applications Recover from fsync Failures?",
ATC 2020): after the error the pages are marked clean, so the next sync succeeds without writing them. Lost and
misdirected writes are those of Bairavasundaram and others ("An Analysis of Data Corruption in the Storage Stack",
FAST 2008).
"""

from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Final, Literal

from sim.world.disk.errors import DiskError, SyncFailed
from sim.world.disk.inode import PAGE, SECTOR, Change, Inode, Write
from sim.world.disk.sync import Sync
from sim.world.disk.volume import Volume
from sim.world.streams import Stream

Pages = Literal["clean", "revert", "retain"]
"""Whether a failed sync marks its unwritten pages clean, restores their old content, or keeps them dirty."""


@dataclass(eq=False)
class FailingSync:
    """The next `remaining` syncs (None: all) of matching files fail, and leave their pages clean, reverted or dirty."""

    files: str
    remaining: int | None
    pages: Pages
    stream: Stream


@dataclass(eq=False)
class LyingSync:
    """Syncs of matching files report success while their data is still in the device's volatile cache."""

    files: str


@dataclass(eq=False)
class StrayWrite:
    """In each of the next `remaining` syncs of matching files, one sector keeps its old content on stable storage.

    `into` says where the new content goes. With None, it is lost. With "", it overwrites another sector of the same
    file. With a glob, it overwrites a sector of a matching file.
    """

    files: str
    remaining: int
    into: str | None
    stream: Stream


SyncFault = FailingSync | LyingSync | StrayWrite

SYNC_FAULT_TYPES: Final = (FailingSync, LyingSync, StrayWrite)
"""The fault types in order of precedence. StrayWrite is last: a failed or faked sync has no write to misdirect."""


def complete(volume: Volume, faults: list[SyncFault], sync: Sync, disk: str) -> DiskError | None:
    """Complete a sync under the first fault that matches its file. Return the error if it fails.

    A disk numbers its changes and syncs in order (`serial`). A sync covers the changes with lower numbers, so the
    functions below receive its number as `before_serial`.
    """
    matching = [
        fault
        for kind in SYNC_FAULT_TYPES
        for fault in faults
        if isinstance(fault, kind) and fnmatchcase(sync.name, fault.files)
    ]
    fault = matching[0] if matching else None
    if isinstance(fault, FailingSync):
        _fail(volume, sync, fault)
        return SyncFailed(disk, f"the sync of {sync.name!r} returned an input/output error")
    if isinstance(fault, LyingSync):
        volume.device_cache += volume.pop_covered(sync)
    elif isinstance(fault, StrayWrite) and sync.inode is not None:
        _sync_with_stray_write(volume, sync.inode, sync, fault)
    else:
        volume.complete(sync)
    return None


def is_exhausted(fault: SyncFault) -> bool:
    return not isinstance(fault, LyingSync) and fault.remaining == 0


def _fail(volume: Volume, sync: Sync, fault: FailingSync) -> None:
    """Persist a random proper prefix of the dirty sectors. `fault.pages` decides what happens to the rest."""
    if fault.remaining is not None:
        fault.remaining -= 1
    if sync.inode is None:
        _fail_directory_sync(volume, sync.serial, fault)
        return
    inode = sync.inode
    volume.sync_errors[inode] += 1
    if not volume.like_a_model:  # it is the data that fails, and not the journal
        has_journal = volume.promises is not None and volume.promises.journal
        volume.write_unflushed(
            volume.pop_journal(sync.serial) if has_journal else volume.pop_resizes(inode, sync.serial)
        )
    volume.write_unflushed(_leading_sectors(volume, inode, sync.serial, fault.stream))
    if fault.pages != "retain":
        dropped = inode.pop_pending(sync.serial)  # no later sync writes them
        inode.unwritten_pages |= {page for change in dropped for page in _pages_of(change.sectors())}
    if fault.pages == "revert":
        volume.reload_file(inode)


def _pages_of(sectors: range) -> range:
    return range(sectors.start * SECTOR // PAGE, -(-sectors.stop * SECTOR // PAGE))


def _fail_directory_sync(volume: Volume, before_serial: int, fault: FailingSync) -> None:
    """Under a real program the names stay pending. Later names build on them, and no file system forgets only some."""
    if volume.promises is not None:
        return
    names = volume.directory
    changes = [change for change in names.pending if change.serial < before_serial]
    written = changes[: fault.stream.below(max(1, len(changes)))]
    volume.write_unflushed(written)
    kept = written[-1].serial + 1 if written else 0
    names.pop_pending(kept if fault.pages == "retain" else before_serial)
    if fault.pages == "revert":
        volume.reload_names()


def _leading_sectors(volume: Volume, inode: Inode, before_serial: int, stream: Stream) -> list[Change]:
    """Return writes for the dirty sectors that reached the device before the error. These may extend the file."""
    changes = [change for change in inode.pending if change.serial < before_serial]
    runs = _dirty_runs(changes)
    left = stream.below(max(1, sum(map(len, runs))))
    # A power cut draws once for each change in the device's cache, so there each sector is a change of its own.
    is_by_sector = volume.like_a_model or bool(volume.device_cache)
    content = volume.content_after_sync(inode, before_serial)
    size = len(volume.content_after_sync(inode, before_serial=0))  # without the pending changes
    written = []
    for run in runs:
        reached = run[:left]
        left -= len(reached)
        step = 1 if is_by_sector else max(len(reached), 1)
        for sector in reached[::step]:
            data = inode.excerpt(content, sector * SECTOR, (sector + step) * SECTOR)
            size = max(size, sector * SECTOR + len(data))
            kind = Change if volume.like_a_model else Write
            written.append(kind(inode, before_serial, changes[-1].begun_at, sector * SECTOR, data, size))
    return written


def _sync_with_stray_write(volume: Volume, inode: Inode, sync: Sync, fault: StrayWrite) -> None:
    """Sync a file except for one random sector. If no sector is suitable, the fault is not used up."""
    volume.persist(inode, before_serial=0)  # only flushes the device's cache
    runs = _dirty_runs([change for change in inode.pending if change.serial < sync.serial])
    sectors = [sector for run in runs for sector in run]
    old = {sector: inode.sector(sector) for sector in sectors}
    volume.complete(sync)
    sectors = [sector for sector in sectors if sector * SECTOR < len(inode.durable) or volume.like_a_model]
    if not sectors:
        return
    missed = fault.stream.choice(sectors)
    new = inode.sector(missed)
    if fault.into is not None:
        victims = [
            candidate for candidate in _victim_sectors(volume, inode, fault.into) if candidate != (inode, missed)
        ]
        if not victims:
            return
        victim, victim_sector = fault.stream.choice(victims)
        victim.overwrite(victim_sector, new, keep_tail=True)
        volume.evict(victim, victim_sector)
    fault.remaining -= 1
    inode.overwrite(missed, old[missed])
    volume.evict(inode, missed)


def _dirty_runs(changes: list[Change]) -> list[range]:
    """Return the runs of sectors that the changes write, in ascending order, up to the file's final size."""
    runs: list[range] = []
    for written in sorted((change.sectors() for change in changes), key=lambda sectors: sectors.start):
        stop = min(written.stop, -(-changes[-1].size // SECTOR))
        if runs and written.start <= runs[-1].stop:
            runs[-1] = range(runs[-1].start, max(runs[-1].stop, stop))
        elif written.start < stop:
            runs.append(range(written.start, stop))
    return runs


def _victim_sectors(volume: Volume, inode: Inode, into: str) -> list[tuple[Inode, int]]:
    """Return every sector of stable storage that a misdirected write of `inode` may land on."""
    names = volume.files
    files = [names[name] for name in sorted(names) if fnmatchcase(name, into)] if into else [inode]
    return [(file, sector) for file in files for sector in range(-(-len(file.durable) // SECTOR))]
