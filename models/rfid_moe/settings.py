"""The scenario parameters of RFID-MoE, a cluster that serves a mixture of experts.

A shadow is a compressed copy of an expert that serves as a fallback. A release is a version of the shadows.
"""

from collections.abc import Iterable
from typing import Annotated, Literal

import pydantic
from pydantic import Field

from models.rfid_moe.protocol.compression.releases import THOUSAND, CompressionParameters, rank_budget
from models.rfid_moe.protocol.moe.bank import Shape
from models.rfid_moe.protocol.shards import full_bytes, shadow_bytes
from sim import MS, SECOND, Duration, Parameters
from sim.parameters import Bandwidth, Size

Count = Annotated[int, Field(strict=True, ge=0)]
Positive = Annotated[int, Field(strict=True, ge=1)]
Thousandths = Annotated[int, Field(strict=True, ge=0, le=1000)]
MIB = 1 << 20


class Rollout(Parameters):
    """The rollout of a new release."""

    at: Duration
    """When the rollout starts."""
    keep: Thousandths
    """The thousandths of the original bytes that the release keeps."""


class Settings(Parameters):
    """Parameters of `model: rfid_moe`.

    The first server is the ledger, which stores VRAM reservations. Then come the controllers, which place experts, and
    the dispatchers, which route tokens. The remaining servers hold the experts.
    """

    controllers: Positive = 2
    """The number of controllers. One of them leads."""
    dispatchers: Positive = 2
    """The number of dispatchers."""
    layers: Annotated[int, Field(strict=True, ge=1, le=8)] = 4
    """Each simulated layer stands for several layers of a real model."""
    experts: Annotated[int, Field(strict=True, ge=2, le=64)] = 8
    """The number of experts per layer."""
    group: Positive = 4
    """The number of experts that share a basis."""
    top: Annotated[int, Field(strict=True, ge=1)] = 3
    """The number of experts per token."""
    rows: Annotated[int, Field(strict=True, ge=2, le=64)] = 12
    """Each expert is a matrix of `rows` x `columns`."""
    columns: Annotated[int, Field(strict=True, ge=2, le=32)] = 8
    """The number of columns of an expert's matrix."""
    tokens: Positive = 48
    """The size of the vocabulary."""
    zipf: Annotated[int, Field(strict=True, ge=0, le=4000)] = 1000
    """The Zipf exponent of the experts' popularity, in thousandths."""
    weights: Count = 1
    """The seed of the weights."""
    drift: Duration = 0
    """Two experts per layer swap their popularity at this interval, or never if it is 0."""
    shadows: bool = True
    """Whether each expert has a compressed copy as a fallback."""
    keep: Thousandths = 400
    """The share of the original bytes that the first release keeps."""
    xi: Thousandths = 800
    """A group's rank is proportional to xi * its effective rank + (1 - xi) * its routing frequency."""
    eta: Thousandths = 30
    """The size of the residual vector, which corrects the low-rank error, relative to the original weights."""
    normalise: Literal["share", "max", "minmax"] = "share"
    """How effective ranks and frequencies are scaled: by their sum, by their maximum, or to the range 0..1."""
    rollouts: tuple[Rollout, ...] = ()
    replicas: Count = 2
    """The number of extra copies per layer, for popular experts."""
    images: Positive = 2
    """The number of nodes that store each expert on disk."""
    zones: Positive = 3
    """The number of zones, to which the nodes with experts are assigned in turn."""
    number_bytes: Size = 400 * 1024
    """The real bytes that one simulated weight stands for."""
    vram: Size = 2048 * MIB
    """The GPU memory of each node that holds experts."""
    pcie: Bandwidth = 25_000_000_000
    """The bandwidth from a node's host memory to its GPU."""
    network: Bandwidth = 1_250_000_000
    """The bandwidth at which a node gets weights from a peer."""
    attention: Duration = 15 * MS
    """The time that a dispatcher spends on attention before each step."""
    step_timeout: Duration = 50 * MS
    """A dispatcher tries the next fallback after this time."""
    patience: Duration = 10 * MS
    """A dispatcher lets a node fetch an expert from its host on demand only if that takes at most this long."""
    compute: Duration = 200_000
    """The time to compute one expert for one token."""
    batch: Positive = 4
    """The most requests that a dispatcher decodes together."""
    beat: Duration = 100 * MS
    """The heartbeat interval."""
    dead_after: Duration = 300 * MS
    """A node counts as dead after this long without a heartbeat."""
    lease: Duration = 1 * SECOND
    """The duration of the leading controller's lease."""
    tick: Duration = 100 * MS
    """The interval between the controller's rounds."""
    retry: Duration = 250 * MS
    """The time after which a controller repeats a command, or a node asks another peer for weights."""
    rebalance: Duration = 10 * SECOND
    """The interval at which the controller evens out the load."""
    imbalance: Annotated[int, Field(strict=True, ge=100)] = 120
    """Every `rebalance`, up to `moves_max` experts move if a node's load exceeds this percentage of the mean."""
    moves_max: Count = 2
    """The most experts that move in one round of balancing."""
    full_within: Duration = 5 * SECOND
    """The slack that the liveness check adds to the time for failure detection and reloading."""
    warm: Duration = 2 * SECOND
    """Clients start after this time, which allows for the initial loading."""

    @property
    def shape(self) -> Shape:
        return Shape(
            self.layers,
            self.experts,
            self.group,
            self.top,
            self.rows,
            self.columns,
            self.tokens,
            self.zipf,
            self.weights,
        )

    def recipe(self, keep: int) -> CompressionParameters:
        return CompressionParameters(keep, self.xi, self.eta, self.normalise)

    def keep_of(self, release: int) -> int:
        """Return the thousandths of the original bytes that a release keeps. The first rollout is release 2."""
        return self.keep if release == 1 else self.rollouts[release - 2].keep

    @property
    def full_bytes(self) -> int:
        """The size of one uncompressed expert."""
        return full_bytes(self.shape, self.number_bytes)

    @property
    def expert_nodes_needed(self) -> int:
        """An estimate of the nodes that full service needs: all copies and shadows, and a staging buffer on each."""
        ranks_mean = -(-rank_budget(self.shape, self.recipe(self.keep)) // (self.experts // self.group))
        shadow = shadow_bytes(self.shape, ranks_mean, self.eta, self.number_bytes) if self.shadows else 0
        total = self.layers * ((self.experts + self.replicas) * self.full_bytes + self.experts * shadow)
        return -(-total // max(1, self.vram - self.full_bytes))

    @property
    def service_within(self) -> int:
        """The time allowed from the end of all faults to full service, in ns."""
        # Each expert counts twice, for its full copy and its shadow.
        everything = self.layers * (2 * self.experts + self.replicas) * self.full_bytes
        return self.dead_after + everything * SECOND // self.network + self.full_within

    @pydantic.model_validator(mode="after")
    def _validate(self) -> "Settings":
        for problem in self._problems():
            raise ValueError(problem)
        return self

    def _problems(self) -> Iterable[str]:
        if self.experts % self.group:
            yield f"group: {self.experts} experts cannot be split into groups of {self.group}; expected a divisor"
            return
        if self.top >= self.experts:
            yield f"top: a token wants {self.top} of {self.experts} experts; expected fewer than all"
        yield from self._budget_problems()
        if min(self.beat, self.tick, self.retry, self.rebalance, self.step_timeout, self.number_bytes) < 1:
            yield "beat, tick, retry, rebalance, step_timeout, number_bytes: expected more than 0"
        if self.dead_after < 2 * self.beat:
            yield "dead_after: expected at least two heartbeat intervals"
        if self.patience > self.step_timeout:
            yield "patience: expected at most step_timeout, or a step waits longer for a host copy than for any other"
        if self.lease < 4 * self.tick:
            yield "lease: expected at least four ticks, or it runs out between two renewals"

    def _budget_problems(self) -> Iterable[str]:
        shape, groups = self.shape, self.experts // self.group
        budget = rank_budget(shape, self.recipe(self.keep))
        max_budget = groups * min(self.group * self.rows, self.columns)
        if self.shadows and not groups <= budget <= max_budget:
            detail = f"a layer has {budget} ranks for {groups} groups of at most {max_budget // groups}"
            yield f"keep: infeasible: {detail}; expected {groups} to {max_budget}"
        elif self.shadows and shadow_bytes(shape, -(-budget // groups), self.eta, bytes_per_weight=1) >= full_bytes(
            shape, bytes_per_weight=1
        ):
            detail = f"shadows of {-(-budget // groups)} ranks, each with its whole basis"
            yield f"keep: {detail}, have more bytes than the experts themselves; expected less"


__all__ = ["THOUSAND", "Rollout", "Settings"]
