"""A landmark is a named state of interest. The check `sometimes` requires a simulated run to reach it."""

from collections.abc import Callable

from sim.world.message import Emitted, Event

Predicate = Callable[[Emitted], bool]


class Landmark:
    """A state such as a leader change, defined by a predicate over the event types in `watches`.

    `new` creates a fresh predicate for each run, so the predicate may keep state.
    """

    def __init__(self, name: str, watches: tuple[type[Event], ...], new: Callable[[], Predicate]) -> None:
        self.name = name
        self.watches = watches
        self.new = new
