"""The `clock` fault: makes the clocks of simulated nodes jump, drift or freeze."""

from typing import ClassVar

import pydantic

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, chosen_option, log_uniform
from sim.faults.selectors import Selector, selector_for_replay
from sim.world.quantities import Drift, Span
from sim.world.streams import Stream
from sim.world.units import MILLION
from sim.world.world import World


class Clock(Fault):
    """Disturb the clocks of nodes with one of `jump`, `drift` and `freeze`."""

    verb: ClassVar[str] = "clock"
    figure_style = FigureStyle(colour="#009E73", hatch="+++")
    retargetable = True  # a search may move the fault to other nodes
    example: ClassVar[str] = "{nodes: random:2, drift: 300ppm}"

    nodes: Selector = ("random:1",)
    """The nodes to hit."""
    jump: Span | None = None
    """Step the wall clock by this amount, and step it back when the fault heals. Timers are unaffected."""
    drift: Drift | None = None
    """Change the speed of the clock and its timers. Overlapping drifts add up."""
    freeze: pydantic.StrictBool = False
    """Stop the clock. It does not catch up afterwards."""

    @pydantic.model_validator(mode="after")
    def _one_kind(self) -> "Clock":
        chosen_option(self, ("jump", "drift", "freeze"))
        return self

    @classmethod
    def draw(cls, stream: Stream) -> "Clock":
        """Draw a jump of up to 10 s, a drift of up to 5%, or a freeze."""
        kind = stream.weighted({"jump": 2, "drift": 3, "freeze": 1})
        sign = stream.choice(("", "-"))
        forms: dict[str, object] = {
            "jump": f"{sign}{stream.between(1, 10_000)}ms",
            "drift": f"{sign}{stream.between(10, 50_000)}ppm",
            "freeze": True,
        }
        nodes = stream.weighted({"random:1": 2, "leader": 2, "minority": 1})
        return cls.model_validate({"nodes": nodes, kind: forms[kind]})

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Clock":
        """Like `draw`, but with extremes: half of the draws are jumps of a millisecond to an hour."""
        if stream.below(2):
            return cls.draw(stream)
        jump = f"{stream.choice(('', '-'))}{log_uniform(stream, 1, 3_600_000)}ms"
        return cls.model_validate({"nodes": stream.weighted({"random:1": 2, "leader": 1}), "jump": jump})

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("nodes", self.nodes)]

    def with_resolved_nodes(self, context: FaultContext) -> "Clock":
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        targets = context.targets = context.resolve(self.nodes)
        if not targets:
            return None
        clocks = [world.nodes[name].clock for name in targets]
        jump, drift = self.jump or 0, self.drift or 0
        if any(clock.drift_ppm + drift <= -MILLION for clock in clocks):
            context.skip_reason = "together with the active drifts, a clock would run backwards"
            return None
        context.impact = Impact(("clock",), jump_ns=jump, drift_ppm=-MILLION if self.freeze else drift)
        for clock in clocks:
            clock.jump(jump)
            if drift:
                clock.set_drift(clock.drift_ppm + drift)
            if self.freeze:
                clock.freeze()

        def heal() -> None:
            for clock in clocks:
                clock.jump(-jump)
                if drift:
                    clock.set_drift(clock.drift_ppm - drift)
                if self.freeze:
                    clock.thaw()

        return heal
