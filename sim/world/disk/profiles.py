"""Latency and durability profiles of the disk types that a scenario can choose.

The cloud figures follow published fio measurements (gp2, gp3: besthub.dev; network NVMe: frn.sh); the others are
order-of-magnitude estimates. Durations are in ns and bandwidths in bytes/s.
"""

from dataclasses import dataclass
from typing import Literal

from sim.world.disk.promises import FileSystemName
from sim.world.distributions import Distribution, LogNormal
from sim.world.units import MS, SECOND, US


@dataclass(frozen=True)
class DiskProfile:
    """The characteristics of one type of disk."""

    name: str
    sync: Distribution
    sync_ns_max: int
    """The upper bound on a latency drawn from `sync`. The time to transfer the data comes on top."""
    read: int = 90 * US
    write: int = 2 * US
    bandwidth: int = 200_000_000
    parallel_reads: int = 0
    """The number of reads that can run in parallel with the main queue."""
    writeback: tuple[int, int] = (5 * SECOND, 30 * SECOND)
    """The minimum and maximum age at which dirty data is written back without a sync."""
    entries: Literal["strict", "lenient"] = "strict"
    """Whether the name of a new file needs `fsync_dir` (strict, POSIX) or is synced with the file (lenient, ext4)."""
    capacity: int | None = None
    """In bytes; None is unlimited."""
    filesystem: FileSystemName | None = None
    """The file system that the scenario has chosen for real programs."""
    commit_interval_ns: int | None = None
    """The age at which a file system with a journal commits a change of a name or a size, if writeback is later."""

    def transfer_ns(self, size: int) -> int:
        return size * SECOND // self.bandwidth


NVME_PLP = DiskProfile("nvme-plp", LogNormal(median=60 * US, p99=120 * US), sync_ns_max=2 * MS)
"""Local NVMe with power-loss protection: the default."""

PROFILES = {
    profile.name: profile
    for profile in (
        NVME_PLP,
        DiskProfile("gp3", LogNormal(median=660 * US, p99=1_440 * US), sync_ns_max=5_100 * US),
        DiskProfile("gp2", LogNormal(median=1_300 * US, p99=2_700 * US), sync_ns_max=10_300 * US),
        DiskProfile("consumer-ssd", LogNormal(median=1_500 * US, p99=5 * MS), sync_ns_max=50 * MS),
        DiskProfile("network-nvme", LogNormal(median=12_100 * US, p99=16_200 * US), sync_ns_max=60 * MS),
        DiskProfile("hdd", LogNormal(median=8 * MS, p99=25 * MS), sync_ns_max=200 * MS),
    )
}
"""Name in a scenario -> profile."""
