"""The interface of the simulator's checks. A check observes the events of a run, and returns a verdict at its end."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from types import FunctionType
from typing import Any, ClassVar, TypeVar

from sim.checks.disturbances import Disturbances
from sim.checks.history import History
from sim.checks.landmark import Landmark
from sim.checks.timeline import FaultSpan
from sim.checks.verdict import Verdict
from sim.world.message import Emitted, Event
from sim.world.operations import OperationRow
from sim.world.received import EffectRules, ReceivedRequest

F = TypeVar("F", bound=Callable[..., None])


@dataclass(frozen=True)
class RunRecord:
    """The facts about a finished run that a check may use. Times are simulated time in ns."""

    history: History
    settle_ns: int
    """The start of the settle phase. That is the last part of a run, when faults are healed."""
    end_ns: int
    fired: int
    """The number of injected faults."""
    servers: tuple[str, ...]
    clients: tuple[str, ...]
    faults: tuple[FaultSpan, ...] = ()
    byzantine: frozenset[str] = frozenset()
    """The nodes that were Byzantine at any time."""
    down: tuple[str, ...] = ()
    """The nodes that a fault keeps down until the end."""
    given_up: Mapping[int, int] | None = None
    """For each operation of unknown outcome: its id -> the time at which its client stopped waiting.

    An operation that is missing here was pending until the end. The field is None if the times were not recorded.
    """
    kinds: tuple[type[Event], ...] | None = None
    """The event types that were emitted; None if this was not recorded."""
    printed: Sequence[tuple[int, str, str]] = ()
    """The output of real programs on all nodes: (time, node, line)."""
    requests: Sequence[ReceivedRequest] = ()
    """The HTTP requests that all external systems have received."""
    has_lossy_network: bool = False
    """Whether the scenario's network loses messages even without faults."""
    clock_error_ns_max: int = 0
    """How far the scenario lets a server's clock be off by the end of the run, even without faults."""
    effect_rules: Mapping[str, EffectRules] = field(default_factory=dict, hash=False)
    """By system, what the scenario declares about the effects of its `requests`."""
    drops: Mapping[tuple[str, str], Sequence[int]] = field(default_factory=dict)
    """By (source, target), when each message was sent that the link lost. Partitions and crashes do not count."""
    duplicates: Mapping[tuple[str, str], Sequence[int]] = field(default_factory=dict)
    """By (source, target), when each message was sent that the link duplicated."""

    @cached_property
    def disturbances(self) -> Disturbances:
        """The run's faults, with methods that tell a check whether the faults can explain an anomaly."""
        return Disturbances.of(self.faults, self.end_ns)

    def count_drops(self, source: str, target: str, since_ns: int, until_ns: int) -> int:
        """Return how many of the messages that were sent in this closed interval the link lost."""
        return sum(since_ns <= sent_ns <= until_ns for sent_ns in self.drops.get((source, target), ()))

    def may_have_emitted(self, kinds: tuple[type[Event], ...]) -> bool:
        """Return False if the run is known to have emitted none of these event types or their subclasses."""
        return self.kinds is None or any(issubclass(kind, kinds) for kind in self.kinds)


@dataclass(frozen=True)
class CheckContext:
    """Describes the system under test to a check that the scenario file lists."""

    name: str
    """The name under which the scenario lists the check."""
    model: str
    spec: str | None
    """The data type that the system implements, such as `kv`."""
    landmarks: Mapping[str, Landmark]  # the named situations that a `sometimes:` check can require
    has_clients: bool
    listed: tuple[str, ...]
    """The names of all checks that the scenario lists."""
    may_emit: Callable[[str], bool]
    """Tells whether the model can emit the event of a given name."""
    model_checks: tuple[str, ...] = ()
    """The names of the checks that the model brings."""


class NotApplicable(Exception):
    """A check cannot judge a system. A scenario is invalid if this happens for all of its systems."""


def sees(*kinds: type[Event]) -> Callable[[F], F]:
    """Mark a method of a check as a handler of these event types and their subclasses. It receives an `Emitted`.

    Handlers of one event type run in the order of their definition. The handlers of a base class run first.
    """
    if not kinds or not all(isinstance(kind, type) and issubclass(kind, Event) for kind in kinds):
        raise TypeError(f"sees expects event classes, as in @sees(Stored); found {kinds!r}")

    def mark(method: F) -> F:
        vars(method)["sees"] = (*vars(method).get("sees", ()), *kinds)
        return method

    return mark


class Check:
    """The interface between the engine and a check. One instance judges one run, and must not change that run.

    Checks over events derive from `Invariant`. A check of the clients' history needs to define only `conclude`.
    """

    name: str = ""
    watches: tuple[type[Event], ...] = ()
    """The event types that `observe` receives. `sees` adds to them."""
    run_notes: tuple[str, ...] = ()
    """Warnings that `conclude` adds to the notes of the run, whatever the verdict."""
    settle_needed_ns: int = 0
    """A `LivenessCheck` is unknown if the settle phase is shorter than this. `settle: auto` provides it."""
    settle_wanted_ns: int = 0
    """The settle phase in which the check can judge all its rules. Only `settle: auto` uses this."""
    per_system: ClassVar[bool] = True
    """If true, each system of a scenario gets its own check. If false, one check sees all nodes."""
    _event_handlers: ClassVar[dict[type, tuple[str, ...]]] = {}

    def __init_subclass__(cls, **kwargs: object) -> None:
        super().__init_subclass__(**kwargs)
        handlers: dict[type, tuple[str, ...]] = {}
        for base in reversed(cls.__mro__):
            for name, member in vars(base).items():
                for kind in vars(member).get("sees", ()) if isinstance(member, FunctionType) else ():
                    handlers[kind] = tuple(dict.fromkeys((*handlers.get(kind, ()), name)))
        if handlers:
            cls._event_handlers = handlers
            cls.watches = tuple(dict.fromkeys((*cls.watches, *handlers)))

    @classmethod
    def from_scenario(cls, context: CheckContext, /, *args: Any, **options: Any) -> "Check | None":  # noqa: ARG003
        """Create the check for an entry under `checks:`. Its options are the parameters of the constructor.

        A check that depends on the system overrides this method. The keyword parameters of the override are then the
        options. The override may raise NotApplicable, or return None to skip the system.
        """
        return cls(*args, **options)

    def configure(self, **options: Any) -> None:
        """Receive the options of an entry under `checks:` that delegates its work to this check of the model."""

    @property
    def violated(self) -> bool:
        """Whether a violation is already certain. Some checks know this only at the end."""
        return False

    def observe(self, emitted: Emitted) -> None:
        """Pass an event to the methods that are marked with `sees`."""
        check_class: type = type(self)
        for name in _handler_names(check_class, type(emitted.event)):
            getattr(self, name)(emitted)

    def event_observers(self) -> list[tuple[type[Event], Callable[[Emitted], None]]]:
        """Return (event type, handler) pairs. Calling a handler has the effect of `observe`, but is faster."""
        if type(self).observe is not Check.observe or "observe" in vars(self):
            return [(kind, self.observe) for kind in self.watches]
        return [(kind, getattr(self, name)) for kind, names in self._event_handlers.items() for name in names]

    def follow(self, row: OperationRow, *, returned: bool) -> None:
        """Observe the start or the end of a client operation.

        The engine calls this method only if the run is set to stop at the first violation.
        """

    def conclude(self, record: RunRecord) -> Verdict:
        """Return the verdict on the finished run."""
        raise TypeError(f"{type(self).__name__} gives no verdict: it has no conclude({record.end_ns=})")

    def verdicts(self, record: RunRecord) -> Iterable[Verdict]:
        """Return all verdicts of this check. By default that is the single verdict of `conclude`.

        A check of properties that the program itself declares may return no verdict, or several.
        """
        return (self.conclude(record),)


class OptionalModelCheck(Check):
    """The entry under `checks:` for one of a model's `optional_checks`. The model creates the check itself."""

    @classmethod
    def from_scenario(cls, _: CheckContext, /) -> None:
        return None


@lru_cache(maxsize=4096)
def _handler_names(check: type[Check], event: type) -> tuple[str, ...]:
    return tuple({name: None for kind in event.__mro__ for name in check._event_handlers.get(kind, ())})
