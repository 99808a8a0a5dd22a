"""The scenario parameters of Tyche, which preloads ML models in a serverless cluster. Memory is in MB.

After each request, Tyche loads the model at T_load and unloads it at T_off. These are the `p_load` and `p_off`
quantiles of the gap to the next request, estimated from the last W = `window` arrivals.
"""

from collections.abc import Iterable
from typing import Annotated, Literal

import pydantic
from pydantic import Field, TypeAdapter

from models.tyche.protocol.arrivals import (
    Counts,
    Erlang,
    Hyperexponential,
    NoArrivals,
    OnOff,
    Overlay,
    Periodic,
    Poisson,
    Process,
)
from models.tyche.protocol.function import ARTIFACT, Function
from sim import MS, SECOND, Duration, DurationRange, Parameters
from sim.parameters import PERCENT, Drift, Probability

Count = Annotated[int, Field(strict=True, ge=0)]
Positive = Annotated[int, Field(strict=True, ge=1)]
POLICIES = ("tyche", "none", "always", "fixed", "histogram", "greedy-dual", "minute", "clairvoyant")
Policy = Literal["tyche", "none", "always", "fixed", "histogram", "greedy-dual", "minute", "clairvoyant"]
Estimator = Literal["count", "gaps", "unbiased", "calibrated"]
_RANGE = TypeAdapter(DurationRange).validate_python


class ArrivalEntry(Parameters):
    """The arrival process of a function."""

    process: Literal["poisson", "erlang", "h2", "on-off", "timer", "counts", "silent"] = "poisson"
    """`h2` is hyperexponential. With `silent`, only the scenario's workload calls the function."""
    gap: Duration = 120 * SECOND
    """The mean time between requests."""
    shape: Annotated[int, Field(strict=True, ge=1, le=100)] = 4
    """For `erlang`: the number of exponential phases in a gap."""
    cov: Annotated[int, Field(strict=True, gt=1000, le=100_000)] = 2000
    """For `h2`: the coefficient of variation, in thousandths."""
    on: Duration = 60 * SECOND
    """For `on-off`: the mean length of a phase with requests."""
    off: Duration = 240 * SECOND
    """For `on-off`: the mean length of a pause."""
    jitter: Duration = 0
    """For `timer`: the largest random deviation from `gap`."""
    counts: tuple[Count, ...] = ()
    """For `counts`: the number of requests in each minute."""
    wave: Annotated[int, Field(strict=True, ge=0, le=100)] = 0
    """The amplitude of a sine wave on the rate, in percent."""
    period: Duration = 24 * 3600 * SECOND  # of the sine wave
    burst_every: Duration = 0
    """The interval between bursts of extra requests; 0 means none."""
    burst_count: Count = 0  # the extra requests of a burst, which arrive within `burst_spread`
    burst_spread: Duration = 1 * SECOND
    """The time within which the requests of a burst arrive."""
    lull_at: Duration = 0  # the start of a period without requests
    lull_for: Duration = 0
    """The length of the period without requests that starts at `lull_at`."""

    @pydantic.model_validator(mode="after")
    def _validate(self) -> "ArrivalEntry":
        if self.gap < 1:
            raise ValueError("gap: expected more than 0s; a function without a gap between requests has no rate")
        if self.process == "counts" and not any(self.counts):
            raise ValueError("counts: expected the number of requests of each minute, at least one above 0")
        if self.process == "on-off" and not (self.on and self.off):
            raise ValueError("on, off: expected more than 0s")
        if self.jitter >= self.gap:
            raise ValueError("jitter: expected less than gap")
        if self.wave and self.period < 2:
            raise ValueError("period: expected more than 0s")
        if bool(self.burst_every) != bool(self.burst_count):
            raise ValueError("burst_every and burst_count: expected both or neither")
        return self

    def as_process(self) -> Process:
        processes: dict[str, Process] = {
            "poisson": Poisson(self.gap),
            "erlang": Erlang(self.gap, self.shape),
            "h2": Hyperexponential(self.gap, self.cov),
            "on-off": OnOff(self.gap, self.on, self.off),
            "timer": Periodic(self.gap, self.jitter),
            "counts": Counts(self.counts),
            "silent": NoArrivals(),
        }
        return processes[self.process]

    def as_overlay(self) -> Overlay:
        return Overlay(
            self.wave, self.period, self.burst_every, self.burst_count, self.burst_spread, self.lull_at, self.lull_for
        )


class FunctionEntry(Parameters):
    """An inference function. Either name a `model`, or give the `load` time and the size in `mb`.

    The figures for the named models come from the artifact of InstaInfer (SoCC 2024).
    """

    name: Annotated[str, Field(pattern=r"^[A-Za-z0-9_-]+$")]
    """The name by which requests call the function."""
    user: Annotated[str, Field(pattern=r"^[A-Za-z0-9_-]+$")] = "u1"
    """The function's owner. Functions of different users never share a container."""
    model: Literal["resnet18", "resnet50", "resnet152", "alexnet", "googlenet", "bert", "inception", "vgg"] | None = (
        None
    )
    """A model whose load time and size are known."""
    load: Duration | None = None
    """The time to read the weights into main memory. It overrides that of `model`."""
    mb: Positive | None = None
    """The size of the weights. It overrides that of `model`."""
    library: Duration = 0  # the time to import the libraries
    transfer: Duration = 0  # the time to copy the weights to a GPU
    execution: Duration = 100 * MS
    """The time that a request takes once the model is loaded."""
    gpu: bool = False
    """Whether the model occupies GPU memory instead of container memory."""
    arrivals: ArrivalEntry = ArrivalEntry()

    @pydantic.model_validator(mode="after")
    def _has_a_size(self) -> "FunctionEntry":
        if self.model is None and (self.load is None or self.mb is None):
            raise ValueError("model: expected one of the artifact's models, or load and mb")
        return self

    def as_function(self) -> Function:
        load_ms, mb = ARTIFACT[self.model] if self.model is not None else (0, 1)
        return Function(
            self.name,
            self.user,
            mb if self.mb is None else self.mb,
            load_ms * MS if self.load is None else self.load,
            self.library,
            self.transfer,
            self.execution,
            self.gpu,
        )


class Settings(Parameters):
    """Parameters of `model: tyche`. The first node is the controller, and the others are workers."""

    functions: tuple[FunctionEntry, ...] = (
        FunctionEntry.model_validate({"name": "classify", "model": "resnet50", "arrivals": {"gap": "6s"}}),
        FunctionEntry.model_validate({"name": "answer", "model": "bert", "arrivals": {"gap": "8s"}}),
        FunctionEntry.model_validate({"name": "tag", "user": "u2", "model": "resnet18", "arrivals": {"gap": "5s"}}),
    )
    policy: Policy = "tyche"
    """Decides when models are loaded and unloaded."""
    estimator: Estimator = "count"
    """How to estimate the rate from the time T that the last W arrivals span.

    `count` uses W / T, as published. `gaps` uses (W - 1) / T, and `unbiased` uses (W - 2) / T. `calibrated` computes
    the exact predictive quantile instead of a rate.
    """
    window: Annotated[int, Field(strict=True, ge=2, le=1000)] = 5
    """The number W of recent arrivals from which a function's rate is estimated."""
    rate: Literal["window", "known"] = "window"
    """`known` uses the true mean gap instead of an estimate."""
    p_load: Probability = 6 * PERCENT
    """The quantile of the gap to the next request at which a model is loaded."""
    p_off: Probability = 94 * PERCENT
    """The quantile of the gap to the next request at which a model is unloaded."""
    reset: bool = True
    """Whether a gap of ten times T_off empties the window."""
    keep_after: Literal["none", "until-load", "until-drop"] = "none"
    """How long the policy `tyche` keeps a model after its request."""
    windows: Literal["volatile", "saved"] = "volatile"
    """Whether the controller saves recent arrival times to disk."""
    horizon: Duration = 60 * SECOND
    """When models compete for memory, a model's value depends on the probability of a request within this time."""
    fixed: Duration = 600 * SECOND
    """How long the policy `fixed` keeps a model loaded."""
    histogram: tuple[Annotated[int, Field(ge=1, le=99)], Annotated[int, Field(ge=1, le=99)]] = (20, 80)
    """The percentiles of the observed gaps at which the policy `histogram` loads and unloads a model."""
    keep_alive: Duration = 600 * SECOND
    """An idle container expires after this time, or never if it is 0."""
    container_mb: Positive = 100
    """The size of an empty container."""
    limit_mb: Positive = 2048
    """The maximum size of a container."""
    ram_mb: Positive = 8192
    """The main memory of each worker."""
    gpus: Count = 0
    """The number of GPUs in each worker."""
    gpu_mb: Positive = 16_384
    """The memory of one GPU."""
    start: DurationRange = _RANGE("1s..3s")  # the time to start a container
    kill: DurationRange = _RANGE("2ms..11ms")  # the time to kill the other preloads in a container before a request
    overhead: DurationRange = _RANGE("5ms..14ms")  # the controller's delay per request
    inventory_every: Duration = 1 * SECOND  # how often a worker reports all its containers
    lost_after: Duration = 3 * SECOND  # a worker that is silent for this long counts as lost
    forget: Duration = 60 * SECOND
    """The controller drops an unanswered request this long after the client's last attempt."""
    delay_max: Duration = 500 * MS  # the message delay that the checks allow for
    clock_drift_max: Drift = 1000
    """The clock drift, in parts per million, that a worker allows for when it times the unload of a model itself."""
    queue_max: Positive = 2  # a worker that has the model is preferred unless its queue is longer than this
    retry: Duration = 5 * SECOND  # how long a client waits before it resends a request
    serve_within: Duration = 40 * SECOND
    """The liveness check requires a reply within this time once all faults are healed."""
    oracle: bool = False
    """Whether to compare the run with the closed-form prediction of hit rate and memory use."""
    debug_events: bool = False
    """Emit extra events, so that the checks see a wrong step before it does harm. This changes the trace's hash."""

    @property
    def forget_after(self) -> int:
        """The setting `forget`, raised to at least two `retry` periods.

        The minimum keeps the controller from dropping a request whose client still waits.
        """
        return max(self.forget, 2 * self.retry)

    @pydantic.model_validator(mode="after")
    def _validate(self) -> "Settings":
        for problem in self._problems():
            raise ValueError(problem)
        return self

    def _problems(self) -> Iterable[str]:
        if not 0 < self.p_load < self.p_off < 100 * PERCENT:
            yield "p_load: expected more than 0% and less than p_off, and p_off less than 100%"
        if self.estimator == "unbiased" and self.window < 3:
            yield "window: expected at least 3 for the unbiased estimator, which divides by W - 2"
        if self.histogram[0] >= self.histogram[1]:
            yield "histogram: expected the lower quantile first"
        if self.inventory_every < 1 or self.retry < 1 or self.horizon < 1 or self.fixed < 1:
            yield "inventory_every, retry, horizon, fixed: expected more than 0s"
        if self.lost_after < 2 * self.inventory_every:
            yield "lost_after: expected at least two inventories"
        names = [spec.name for spec in self.functions]
        if not names:
            yield "functions: expected at least one"
        if len({*names}) < len(names):
            yield "functions: expected different names"
        yield from self._memory_problems()

    def _memory_problems(self) -> Iterable[str]:
        for spec in map(FunctionEntry.as_function, self.functions):
            if spec.gpu and not self.gpus:
                yield f"functions: {spec.name} needs a GPU, and gpus is 0"
            elif spec.gpu and spec.mb > self.gpu_mb:
                yield f"functions: {spec.name} has {spec.mb} MB, but a GPU has only {self.gpu_mb} MB"
            elif not spec.gpu and self.container_mb + spec.mb > self.limit_mb:
                yield f"functions: {spec.name} has {spec.mb} MB, a container of {self.limit_mb} MB has no room for it"
        if self.limit_mb > self.ram_mb:
            yield f"limit_mb: one container may take {self.limit_mb} MB, a worker has {self.ram_mb}"
