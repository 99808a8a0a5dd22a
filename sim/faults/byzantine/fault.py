"""The `byzantine` fault, which attaches malicious behaviours to simulated nodes. Each node keeps its own key."""

from typing import Annotated, ClassVar

import pydantic
from pydantic import AfterValidator

from sim.faults.byzantine.behaviour import Behaviour, ByzantineNode
from sim.faults.byzantine.certificates import DuplicateSigners, EmptyCertificate, Forged
from sim.faults.byzantine.silence import Delay, Rush, Silent, Withhold
from sim.faults.byzantine.tampering import Equivocate, Flood, Mutate, Replay
from sim.faults.byzantine.twin import Twin
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal
from sim.faults.model_classes import find_model_class
from sim.faults.selectors import Selector, max_servers_matched
from sim.world.streams import Stream
from sim.world.world import World

_BEHAVIOUR_FIELDS = (
    "silent", "withhold", "delay", "rush", "equivocate", "mutate", "replay", "flood", "duplicate_signers",
    "empty_certificate", "forged", "twin",
)  # fmt: skip
_NEMESIS_WEIGHTS = {
    "silent": 2,
    "withhold": 2,
    "delay": 1,
    "equivocate": 3,
    "mutate": 3,
    "replay": 2,
    "forged": 1,
    "twin": 2,
}
"""How often the nemesis, the random fault generator, draws each behaviour."""
_LIES = ("equivocate", "mutate", "replay", "twin")
_FORGERIES = ("forged", "empty-certificate")


def _validate_name(name: str) -> str:
    find_model_class(name, submodule="behaviours", table="BEHAVIOURS")
    return name


class Own(pydantic.BaseModel):
    """A model's own behaviour, by name, with its options."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)

    name: Annotated[str, AfterValidator(_validate_name)]
    """The behaviour's name."""
    options: dict[str, object] = pydantic.Field({}, alias="with")
    """Its options."""

    @pydantic.model_validator(mode="after")
    def _validate_options(self) -> "Own":
        self.behaviour()
        return self

    def behaviour(self) -> Behaviour:
        """Return the behaviour with its options. Raise ValidationError if they do not fit."""
        behaviour_class: type[Behaviour] = find_model_class(self.name, submodule="behaviours", table="BEHAVIOURS")
        return behaviour_class.model_validate(self.options)


class Byzantine(Fault):
    """Make nodes Byzantine. They apply the listed behaviours in turn, and count as faulty for the whole run.

    silent, withhold, delay, rush: omit messages or change their timing. equivocate, mutate, replay, flood: send wrong
    messages. duplicate-signers, empty-certificate, forged: send invalid certificates. twin: run two copies. own: a
    behaviour that a model defines. A behaviour's options `types` and `to` limit it to some message types and receivers.
    Without a behaviour, the seed draws up to two that apply to the nodes. Healing removes the behaviours.
    """

    verb: ClassVar[str] = "byzantine"
    figure_style = FigureStyle(colour="#882255", hatch="ooo")
    example: ClassVar[str] = "{nodes: random:1, mutate: {chance: 50%}, silent: {to: random:1}}"

    nodes: Selector = ("random:1",)
    """The nodes that become Byzantine."""
    silent: Silent | None = None
    withhold: Withhold | None = None
    delay: Delay | None = None
    rush: Rush | None = None
    equivocate: Equivocate | None = None
    mutate: Mutate | None = None
    replay: Replay | None = None
    flood: Flood | None = None
    duplicate_signers: DuplicateSigners | None = pydantic.Field(None, alias="duplicate-signers")
    empty_certificate: EmptyCertificate | None = pydantic.Field(None, alias="empty-certificate")
    forged: Forged | None = None
    twin: Twin | None = None
    own: Own | None = None

    def behaviours(self) -> list[Behaviour]:
        """Return the behaviours in the order in which they act on a message."""
        built_in = [getattr(self, name) for name in _BEHAVIOUR_FIELDS]
        from_model = [] if self.own is None else [self.own.behaviour()]
        return [*from_model, *(behaviour for behaviour in built_in if behaviour is not None)]

    @classmethod
    def draw(cls, stream: Stream) -> "Byzantine":
        first = stream.weighted(_NEMESIS_WEIGHTS)
        names = dict.fromkeys((first, stream.weighted(_NEMESIS_WEIGHTS)))
        return cls.model_validate({"nodes": "random:1", **{name: {} for name in names}})

    def max_unavailable(self, servers: int) -> int:
        return max_servers_matched(self.nodes, servers)

    def outlasts_healing(self) -> bool:
        """Return True, because the nodes still count as faulty after healing."""
        return True

    def selectors(self) -> list[tuple[str, Selector]]:
        inner = [(behaviour.verb, selector) for behaviour in self.behaviours() for selector in behaviour.selectors()]
        return [
            ("nodes", self.nodes),
            *((verb, selector) for verb, selector in inner if verb.replace("-", "_") in _BEHAVIOUR_FIELDS),
        ]

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        targets = context.targets = context.resolve(self.nodes)
        if not targets:
            return None
        if self.behaviours():
            return self._corrupt(world, context, targets)
        names = _draw_behaviours(world, targets, context.stream.child("behaviours"))
        drawn = self.model_validate({"nodes": self.nodes, **{name: {} for name in names}})
        context.replay = lambda: drawn
        return drawn._corrupt(world, context, targets)

    def _corrupt(self, world: World, context: FaultContext, targets: tuple[str, ...]) -> Heal | None:
        if self.twin is not None and any(world.nodes[name].machine is not None for name in targets):
            if len(self.behaviours()) == 1 and all(world.nodes[name].machine is not None for name in targets):
                return self.twin.of_programs(world, context)
            context.skip_reason = "the twins of real programs need a fault of their own"
            return None
        faulty_nodes: list[ByzantineNode] = []
        for name in targets:
            others = [other for other in targets if other != name]
            faulty_nodes += [
                ByzantineNode(world, world.nodes[name], behaviour, context, others) for behaviour in self.behaviours()
            ]
        for faulty in faulty_nodes:
            faulty.behaviour.begin(faulty)
            world.corrupt(faulty.name, faulty)  # starts intercepting the node's messages
        context.effect = ", ".join(behaviour.verb for behaviour in self.behaviours())

        def heal() -> None:
            for faulty in faulty_nodes:
                faulty.behaviour.end(faulty)
                world.stop_intercepting(faulty.name, faulty)

        return heal


def _draw_behaviours(world: World, targets: tuple[str, ...], stream: Stream) -> tuple[str, ...]:
    """Draw a way to lie, and a second behaviour, which may be the same.

    `silent`, `delay` and `rush` are never drawn, because they pass no message on to the behaviour that lies.
    """
    if any(world.nodes[name].machine is not None for name in targets):
        return ("twin",)  # the other behaviours need the fields of a message, and a real program sends only bytes
    has_signed = any(share.signer in targets for share in world.registry.signed)
    return stream.choice(_LIES), stream.choice((*_LIES, "withhold", *(_FORGERIES if has_signed else ())))
