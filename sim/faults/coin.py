"""The `coin` fault, which weakens the common coins of randomised consensus protocols."""

from typing import Annotated, ClassVar

import pydantic

from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, chosen_option
from sim.world.coins import CoinMode
from sim.world.quantities import Probability
from sim.world.streams import Stream
from sim.world.world import World

_KINDS = ("weak", "biased", "predictable", "scripted")


class Coin(Fault):
    """Weaken the common coins that are first tossed while the fault is active.

    A weak coin may slow binary agreement down. It may break protocols that elect leaders or committees with the coin.
    """

    verb: ClassVar[str] = "coin"
    figure_style = FigureStyle(colour="#44AA99", hatch="OO")
    example: ClassVar[str] = "{weak: 20%}"

    weak: Probability | None = None
    """The probability that a coin is weak, which means that each node sees a different value."""
    biased: Probability | None = None
    """The probability that the lowest bit of a coin is 1."""
    predictable: pydantic.StrictBool = False
    """The adversary knows each coin before any share is released."""
    scripted: (
        Annotated[tuple[Annotated[int, pydantic.Field(strict=True, ge=0)], ...], pydantic.Field(min_length=1)] | None
    ) = None
    """Fixed coin values, by round."""

    @pydantic.model_validator(mode="after")
    def _one_kind(self) -> "Coin":
        chosen_option(self, _KINDS)
        return self

    @classmethod
    def draw(cls, stream: Stream) -> "Coin":
        kind = stream.weighted({"weak": 2, "biased": 1})
        return cls.model_validate({kind: f"{stream.between(5, 60)}%"})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        mode = CoinMode(
            weak=self.weak or 0, biased=self.biased or 0, predictable=self.predictable, scripted=self.scripted or ()
        )
        modes = world.registry.coins.modes  # the last mode applies
        modes.append(mode)
        context.targets = context.roster.servers
        context.effect = chosen_option(self, _KINDS)

        def heal() -> None:
            del modes[_index_by_identity(modes, mode)]

        return heal


def _index_by_identity(modes: list[CoinMode], mode: CoinMode) -> int:
    return next(index for index, active in enumerate(modes) if active is mode)
