"""The base class of faults. A fault is injected into the simulated world and later healed.

A subclass registers itself under its `verb`, which is its key in YAML. Its fields are its options, and `sim list
--faults` prints its docstring. The nemesis, the random fault generator, creates instances with `draw`.
"""

from abc import abstractmethod
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from typing import Any, ClassVar, NamedTuple

import pydantic

from sim.checks.impact import Impact
from sim.faults.atlas import Atlas
from sim.faults.selectors import Roster, Selector, is_random_or_role_based, resolve
from sim.world.streams import Stream
from sim.world.world import World

Heal = Callable[[], None]
"""Ends a fault. It does not restore data that the fault destroyed."""


def heal_all(heals: Iterable[Heal]) -> None:
    """Call all functions in order, even if some raise, and then re-raise."""
    with ExitStack() as stack:
        for heal in reversed(list(heals)):
            stack.callback(heal)


class FaultContext:
    """The inputs and results of one injection.

    A fault draws random numbers from `stream` and finds nodes with `resolve`. It reports the nodes that it hit in
    `targets`, and describes what it did in `effect`. If it finds no target, it explains why in `skip_reason`.

    If `aimed_at` names a node, `resolve` returns that node for the first random or role-based selector, such as
    `random:1` or `leader`.
    """

    def __init__(
        self, fault_id: str, stream: Stream, roster: Roster, atlas: Atlas | None = None, aimed_at: str = ""
    ) -> None:
        self.id = fault_id
        self.stream = stream
        self.roster = roster  # the servers and clients that selectors choose from
        self.damaged_disks = atlas or Atlas(roster.servers)
        self.connection_id: int | None = None
        """The TCP connection of the request or reply that has triggered the fault."""
        self.targets: tuple[str, ...] = ()
        self.effect = ""
        self.impact: Impact | None = None
        """What checks may excuse. By default: anything on the targets, while the fault is active."""
        self.damaged_sectors: list[tuple[str, str, int]] = []
        """(node, file, sector number), for a fault that damages stored data in a known place."""
        self.skip_reason = "no target"
        self._aimed_at = aimed_at
        self.resolved_nodes: list[tuple[str, ...]] = []
        """The result of each `resolve`, in order."""
        self.action_counts: dict[str, int] = {}
        """How often each part of an ongoing fault, such as a Byzantine behaviour, has acted."""
        self.acted_on: set[str] = set()
        """The nodes on which such a fault has acted, if it keeps track of them."""
        self.replay: Callable[[], Fault] | None = None
        """For a fault that keeps drawing while it lasts: returns a form that lists what it has drawn so far."""
        self.heal_early: Heal | None = None
        """A function that heals the fault early and records the healing. It is None until the fault is injected."""

    def resolve(
        self, selector: Selector, *, among: Sequence[str] | None = None, taken: Sequence[str] = ()
    ) -> tuple[str, ...]:
        """Return the nodes that `selector` matches now, except those in `taken`.

        Random selectors draw from the servers in `among`, by default all.
        """
        nodes: tuple[str, ...] = (self._aimed_at,)
        if self._aimed_at and is_random_or_role_based(selector):
            self._aimed_at = ""
        else:
            nodes = resolve(selector, self.roster, self.stream, among=among, taken=taken)
        if not nodes:
            self.skip_reason = f"no {' '.join(selector)}"
        self.resolved_nodes.append(nodes)
        return nodes


YamlOptions = dict[str, Any]
"""The options of a fault as a scenario writes them."""


class FigureStyle(NamedTuple):
    """How figures draw a kind of fault."""

    colour: str = "#777777"
    hatch: str = "//.."
    on_node_lanes: bool = False
    """Whether a space-time diagram marks the lanes of the targets, instead of shading its whole height."""


class Fault(pydantic.BaseModel):
    """One fault of a scenario. A subclass that sets `verb` is registered under that name, which is its YAML key."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)

    verb: ClassVar[str] = ""
    example: ClassVar[str] = ""
    """Example options in YAML. The tests load, inject and heal them."""
    heal_order: ClassVar[int] = 0
    """The healing order of faults that end together: 0 for links, clocks and disks, 1 for pauses, 2 for crashes.

    A node therefore resumes or restarts only after everything else has healed.
    """
    id_optional_fields: ClassVar[tuple[str, ...]] = ()
    """The fields that were added after the fault's first release.

    A fault's default id is a hash of its options. The hash omits these fields while they have their default values.
    The id seeds the fault's random stream, so a changed id would change the runs of existing scenarios.
    """
    figure_style: ClassVar[FigureStyle] = FigureStyle()
    retargetable: ClassVar[bool] = False
    """Whether a search for failures may move the fault to other nodes by replacing its `nodes` option."""
    message_fates: ClassVar[tuple[str, ...]] = ()
    """The delivery outcomes, such as `lost`, that reports may attribute to this fault."""
    described_by_effect: ClassVar[bool] = False
    """Whether summaries show the fault's effect, such as the sides of a partition, instead of its targets."""
    needs_programs: ClassVar[bool] = False
    """Whether only real programs can have it. Such a fault yields its verb to a user's own, which may be older."""

    is_speculative: ClassVar[bool] = False
    """Whether `auto` plans it without knowing if any node can have it. If none can, it is not listed as skipped."""

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: object) -> None:
        """Register a subclass by its verb."""
        super().__pydantic_init_subclass__(**kwargs)
        if cls.verb:
            # The same class can register twice, when a notebook cell runs again or a module is reloaded.
            earlier = FAULTS.get(cls.verb, cls)
            is_same = (earlier.__module__, earlier.__qualname__) == (cls.__module__, cls.__qualname__)
            assert is_same or earlier.needs_programs, f"two faults with the verb {cls.verb!r}"
            FAULTS[cls.verb] = cls

    @classmethod
    def simpler_forms(cls, body: YamlOptions) -> Iterator[YamlOptions]:  # noqa: ARG003
        """Yield milder options to try when a failing scenario is shrunk.

        The shrinker itself already tries fewer nodes and shorter times.
        """
        yield from ()

    @classmethod
    def draw(cls, stream: Stream) -> "Fault":  # noqa: ARG003
        """Return a random fault of this kind for a nemesis. By default, all options have their default values."""
        return cls()

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Fault":
        """Like `draw`, for a nemesis with `wide: true`. Include rare variants and extreme values."""
        return cls.draw(stream)

    @abstractmethod
    def inject(self, world: World, context: FaultContext) -> Heal | None:
        """Inject the fault and return the function that heals it. Return None if there is no target."""

    def with_resolved_nodes(self, context: FaultContext) -> "Fault":  # noqa: ARG002 - overrides use it
        """Return a copy of the fault that names the nodes it hit, so that a replay hits the same nodes."""
        return self

    def as_body(self) -> dict[str, object]:
        """Return the options in their YAML form."""
        return self.model_dump(mode="json", by_alias=True, exclude_defaults=True)

    def max_unavailable(self, servers: int) -> int:  # noqa: ARG002 - overrides use it
        """Return how many servers the fault can make unavailable. `servers` is the total count."""
        return 0

    def may_crash_process(self) -> bool:
        """Return whether the fault may cause processes to exit, after which a supervisor restarts them."""
        return False

    def outlasts_healing(self) -> bool:
        """Return whether the targets still count as unavailable after healing, for example because they were wiped."""
        return False

    def destroys_synced_data(self) -> bool:
        """Return whether the fault can destroy synced data on the disks of its targets."""
        return False

    def awaited_events(self) -> list[tuple[str, str]]:
        """Return (field, event name) for each event that the fault waits for, so that the loader can check it."""
        return []

    def selectors(self) -> list[tuple[str, Selector]]:
        """Return (field, selector) for each node selector, so that the loader can validate the names."""
        return []


def without_option(body: YamlOptions, option: str) -> YamlOptions:
    return {name: value for name, value in body.items() if name != option}


def log_uniform(stream: Stream, low: int, high: int) -> int:
    """Draw a roughly log-uniform integer from `low` to `high`."""
    low = max(1, low)
    doublings = max(0, (high // low).bit_length() - 1)
    least = low << stream.below(doublings + 1)
    return stream.between(least, max(least, min(high, 2 * least)))


FAULTS: dict[str, type[Fault]] = {}
"""Verb -> class, in the order of definition."""


def chosen_option(fault: pydantic.BaseModel, names: Sequence[str]) -> str:
    """Return the only field among `names` that is set. Raise ValueError if there are none or several."""
    given = [name for name in names if getattr(fault, name) is not None and getattr(fault, name) is not False]
    keys = [(type(fault).model_fields[name].alias or name) for name in names]
    if len(given) != 1:
        found = "none" if not given else " and ".join(given)
        raise ValueError(f"expected one of {', '.join(keys)}; found {found}")
    return given[0]
