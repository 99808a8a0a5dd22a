"""The `link` fault: adds latency, loss, duplication and other impairments to simulated network links."""

from collections.abc import Iterator
from typing import ClassVar

import pydantic

from sim.checks.impact import Effect, Impact
from sim.faults.fault import FAULTS, Fault, FaultContext, FigureStyle, Heal, YamlOptions, log_uniform, without_option
from sim.faults.selectors import Selector, selector_for_replay
from sim.world.distributions import Distribution, Exponential
from sim.world.link_rule import LinkRule
from sim.world.quantities import Bandwidth, Duration, LatencyField, Probability
from sim.world.streams import Stream
from sim.world.units import MS, SECOND
from sim.world.world import World

_EFFECTS = ("latency", "loss", "duplicate", "reorder", "corrupt", "bandwidth", "replay")
_TOP_QUANTILE = 2**32 - 1


class Link(Fault):
    """Degrade network links. Both directions are affected, unless `both` is false.

    `reorder: 30%`, `duplicate: 20%` and `loss: 5%` are short forms that affect all links of all servers.
    """

    verb: ClassVar[str] = "link"
    figure_style = FigureStyle(colour="#E69F00", hatch="...")
    message_fates = ("lost", "corrupt", "duplicate")  # what this fault can do to a message
    described_by_effect = True  # summaries show the links instead of a list of nodes
    example: ClassVar[str] = "{from: random:1, to: others, latency: 20ms, loss: 10%, duplicate: 5%, reorder: 20%}"

    source: Selector = pydantic.Field(("servers",), alias="from")
    """The senders."""
    target: Selector = pydantic.Field(("all",), alias="to")
    """The receivers."""
    both: pydantic.StrictBool = True
    """Degrade the opposite direction too."""
    latency: LatencyField | None = None
    """The extra latency of each message: a duration, a range or a distribution."""
    loss: Probability = 0
    """The probability that a message is lost."""
    duplicate: Probability = 0
    """The probability that a message arrives twice."""
    reorder: Probability = 0
    """The probability that a message is held back, by up to `window`."""
    window: Duration = 10 * MS
    """The longest extra delay of a reordered message."""
    corrupt: Probability = 0
    """The probability that a message is damaged."""
    checksum: pydantic.StrictBool = True
    """Whether corrupted messages are detected and dropped. Otherwise they arrive with a flipped bit."""
    bandwidth: Bandwidth | None = None
    """The bandwidth limit, which all messages in one direction share."""
    replay: Probability = 0
    """The probability that a message arrives again, `age` later."""
    age: LatencyField = Exponential(10 * SECOND)
    """The delay of a replayed message."""

    @pydantic.model_validator(mode="after")
    def _some_effect(self) -> "Link":
        if not any(getattr(self, name) for name in _EFFECTS):
            raise ValueError(f"expected at least one of {', '.join(_EFFECTS)}")
        return self

    @classmethod
    def simpler_forms(cls, body: YamlOptions) -> Iterator[YamlOptions]:
        yield from ({**body, option: True} for option in ("checksum", "both") if not body.get(option, True))
        effects = [name for name in _EFFECTS if name in body]
        if len(effects) > 1:
            yield from (without_option(body, effect) for effect in effects)
        if "corrupt" in body and "loss" not in body:
            yield {**without_option(body, "corrupt"), "loss": body["corrupt"]}

    @classmethod
    def draw(cls, stream: Stream) -> "Link":
        """Draw one to three effects for the links of one server or of all."""
        forms = {
            "latency": f"{stream.between(1, 60)}ms",
            "loss": f"{stream.between(1, 30)}%",
            "duplicate": f"{stream.between(1, 30)}%",
            "reorder": f"{stream.between(5, 50)}%",
            "corrupt": f"{stream.between(1, 10)}%",
            "replay": f"{stream.between(1, 5)}%",
        }
        chosen = stream.sample(list(forms), stream.between(1, 3))
        source = stream.weighted({"random:1": 2, "leader": 1, "servers": 1})
        return cls.model_validate({"from": source, **{name: forms[name] for name in sorted(chosen)}})

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Link":
        """Like `draw`, but half of the draws replay, duplicate or reorder messages with long delays."""
        if stream.below(2):
            return cls.draw(stream)
        delay = f"{log_uniform(stream, 5, 5000)}ms"
        variants: tuple[dict[str, object], ...] = (
            {"replay": "20%", "age": {"exponential": delay}},
            {"duplicate": "30%", "window": delay},
            {"reorder": "20%", "window": delay},
        )
        source = stream.weighted({"random:1": 1, "leader": 1, "servers": 1})
        return cls.model_validate({"from": source, **stream.choice(variants)})

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("from", self.source), ("to", self.target)]

    def with_resolved_nodes(self, context: FaultContext) -> "Link":
        sources, targets = context.resolved_nodes
        return self.model_copy(
            update={
                "source": selector_for_replay(self.source, sources),
                "target": selector_for_replay(self.target, targets),
            }
        )

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        sources = context.resolve(self.source)
        excluded = sources if "others" in self.target else ()
        targets = context.resolve(self.target, taken=excluded)
        pairs = [(source, target) for source in sources for target in targets if source != target]
        if not pairs:
            return None
        reverse = [(target, source) for source, target in pairs] if self.both else []
        context.targets = tuple(dict.fromkeys((*sources, *targets)))
        context.effect = f"{' '.join(sources)} {'<->' if self.both else '->'} {' '.join(targets)}"
        context.impact = self._impact(frozenset((*pairs, *reverse)))
        handle = world.network.degrade([*pairs, *reverse], self._rule(context.id))
        return lambda: world.network.restore(handle)

    def _impact(self, links: frozenset[tuple[str, str]]) -> Impact:
        present: dict[Effect, object] = {
            "delay": self.latency or self.reorder or self.bandwidth,
            "loss": self.loss or self.corrupt,
            "duplicate": self.duplicate or self.replay,
        }
        delay_ns = self.latency.at(_TOP_QUANTILE) if self.latency else 0
        delay_ns += self.window * (bool(self.reorder) + bool(self.duplicate))
        effects = tuple(effect for effect, is_present in present.items() if is_present)
        delay_ns_max = None if self.bandwidth or self.replay else delay_ns
        return Impact(effects, links, delay_ns_max, alters_messages=bool(self.corrupt) and not self.checksum)

    def _rule(self, fault_id: str) -> LinkRule:
        latency: Distribution | None = self.latency
        return LinkRule(
            fault_id, latency=latency, loss=self.loss, duplicate=self.duplicate, reorder=self.reorder,
            window=self.window, corrupt=self.corrupt, checksum=self.checksum, bandwidth=self.bandwidth,
            replay=self.replay, age=self.age,
        )  # fmt: skip


def link_short_forms() -> list[str]:
    """Return the options that stand alone as a fault of all links: `reorder: 30%` means `link: {reorder: 30%}`.

    A user's own fault of such a name takes precedence.
    """
    return [name for name in ("reorder", "duplicate", "loss") if name not in FAULTS]


def with_link_spelt_out(entry: YamlOptions) -> YamlOptions:
    """Return a scenario's fault entry with its short forms written as one `link`."""
    options = {name: entry[name] for name in link_short_forms() if name in entry}
    if not options:
        return entry
    return {**{key: value for key, value in entry.items() if key not in options}, Link.verb: options}
