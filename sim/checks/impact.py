"""What one injected fault can do to a system, and how much. Faults state it, and checks ask for it."""

from dataclasses import dataclass
from typing import Literal

Effect = Literal[
    "down", "paused", "clock", "slow-disk", "disk-error", "failed-sync", "damage", "delay", "loss", "duplicate", "other"
]
"""`disk-error`: operations fail, which ends most processes. `failed-sync` is the disk error that may also drop written
pages; a full disk does not. `damage`: synced data is lost. `delay`, `loss` and `duplicate` happen to messages. `other`
is all the rest, such as a Byzantine node or a model's own fault."""

LINK_EFFECTS: frozenset[Effect] = frozenset(("delay", "loss", "duplicate"))


@dataclass(frozen=True, slots=True)
class Impact:
    """The effects of a fault on its targets, or on the links between them."""

    effects: tuple[Effect, ...] = ("other",)
    links: frozenset[tuple[str, str]] | None = None
    """The (sender, receiver) pairs whose messages it affects. None means all links of its targets."""
    delay_ns_max: int | None = None
    """The longest that it holds up one message or disk operation. None means until it heals."""
    jump_ns: int = 0
    drift_ppm: int = 0
    """A frozen clock drifts by -1,000,000 ppm."""
    sectors: tuple[tuple[str, str, int], ...] | None = None
    """The (node, file, sector number) that it damaged. None means any."""
    is_permanent: bool = False
    """Whether the effect outlasts the healing, as when a node never restarts."""
    alters_messages: bool = False
    """Whether corrupted messages reach their receivers."""
    hides_loss: bool = False
    """Whether the disk reports writes as durable that are not, which no checksum can reveal."""


_EFFECTS_BY_KIND: dict[str, tuple[Effect, ...]] = {
    "crash": ("down",),
    "pause": ("paused",),
    "disk": ("slow-disk", "disk-error", "failed-sync"),
    "damage": ("damage",),
    "partition": ("loss",),
    "link": ("delay", "loss", "duplicate"),
    "hold": ("delay", "loss", "duplicate"),
    "straggle": ("delay", "duplicate"),
    "schedule": ("delay",),
}


def worst_impact(kind: str, *, destroys_synced_data: bool) -> Impact:
    """Return the impact to assume for a fault that states none."""
    if kind == "clock":
        return Impact(("clock",), drift_ppm=-1_000_000)
    effects = _EFFECTS_BY_KIND.get(kind, ("other",))
    return Impact((*effects, "damage") if destroys_synced_data and "damage" not in effects else effects)
