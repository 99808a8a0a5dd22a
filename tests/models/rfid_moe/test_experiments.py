"""Allocations at one budget of bytes: what must hold holds, and what is reported is computed."""

import os
import subprocess
import sys
from dataclasses import replace
from typing import Literal

import numpy as np
import pytest

from models.rfid_moe.analysis.experiments import (
    RULES,
    Budget,
    Spectra,
    against_uniform,
    allocation,
    errors,
    interval,
    relative,
    spectra_of,
    weight_error,
)
from models.rfid_moe.analysis.synthetic import SyntheticLayer
from models.rfid_moe.protocol.compression.residual import residual_against_ranks

SMALL = SyntheticLayer(rows=16, columns=24, count=16)
SEEDS = range(1, 6)


def calibrated_error(spectra: Spectra, name: str, total: int) -> float:
    ranks = allocation(spectra, name, total)
    return weight_error(spectra.bases(name), spectra.groups, ranks, spectra.frequencies)


@pytest.mark.parametrize("seed", SEEDS)
def test_the_optimum_is_below_every_other_allocation_when_use_is_as_calibrated(seed: int) -> None:
    layer = replace(SMALL, seed=seed)
    spectra, total = spectra_of(layer), Budget().ranks(layer)
    best = calibrated_error(spectra, "optimum", total)
    for name in ("uniform", "frequency", "rank", "fused", "0.3"):
        ranks = allocation(spectra, name, total)
        assert sum(ranks) == total
        for bases in (spectra.plain, spectra.weighted):
            assert best <= weight_error(bases, spectra.groups, ranks, spectra.frequencies) + 1e-12


@pytest.mark.parametrize("name", ["uniform", "fused", "optimum"])
def test_more_bytes_are_never_worse(name: str) -> None:
    spectra = spectra_of(SMALL)
    found = [calibrated_error(spectra, name, Budget(keep).ranks(SMALL)) for keep in (0.2, 0.4, 0.6, 0.8)]
    assert found == sorted(found, reverse=True)
    assert found[-1] < found[0]


def test_xi_of_nothing_and_of_one_are_frequency_and_rank() -> None:
    spectra, total = spectra_of(SMALL), Budget().ranks(SMALL)
    assert allocation(spectra, "0", total) == allocation(spectra, "frequency", total)
    assert allocation(spectra, "1", total) == allocation(spectra, "rank", total)


@pytest.mark.parametrize("eta", [0.0, 0.03])
@pytest.mark.parametrize("keep", [0.2, 0.4, 0.7])
def test_every_byte_is_counted_and_none_is_spent_beyond_the_budget(keep: float, eta: float) -> None:
    budget = Budget(keep, eta)
    dense = SMALL.count * SMALL.rows * SMALL.columns * 2
    spectra, total = spectra_of(SMALL), budget.ranks(SMALL)
    spent = budget.bytes_of(SMALL, allocation(spectra, "fused", total))
    per_rank = 2 * (4 * SMALL.rows + SMALL.columns)
    assert keep * dense - per_rank < spent <= keep * dense
    assert Budget(keep, 0.03).ranks(SMALL) < Budget(keep).ranks(SMALL)


@pytest.mark.parametrize("metric", ["weights", "outputs"])
def test_frequency_pays_while_use_is_as_calibrated_and_costs_after_a_full_drift(
    metric: Literal["weights", "outputs"],
) -> None:
    found = against_uniform(SMALL, range(1, 13), RULES)[metric]
    assert found["as calibrated"]["optimum"].below == 12
    assert found["as calibrated"]["frequency"].mean < 1 < found["full drift"]["frequency"].mean
    assert found["full drift"]["fused"].mean < found["full drift"]["frequency"].mean


def test_errors_are_compared_seed_by_seed() -> None:
    found = errors(SMALL, (3, 4), ("uniform", "rank"))
    ratios = relative(found)
    for metric, uses in found.items():
        for use, by in uses.items():
            wanted = [one / base for one, base in zip(by["rank"], by["uniform"], strict=True)]
            assert ratios[metric][use]["rank"] == interval(wanted)
            assert ratios[metric][use]["uniform"] == interval([1.0, 1.0])


def test_at_equal_bytes_more_ranks_save_more_than_a_fixed_projection() -> None:
    """What the documentation says of residuals: synthetic matrices, one kept share."""
    gauss = np.random.default_rng(1).standard_normal((96, 256))
    steep = SyntheticLayer(rows=96, columns=256, count=1, exponents=(0.6, 0.6)).weights()[0]
    for matrix in (gauss, steep):
        saved = [residual_against_ranks(matrix, 24, 0.03, seed) for seed in range(6)]
        assert sum(one.eta for one in saved) / 6 == pytest.approx(saved[0].expected, abs=0.004)
        assert saved[0].ranks > 1.5 * saved[0].expected


def test_an_interval_is_of_seeds() -> None:
    found = interval([0.9, 1.1, 0.9, 1.1])
    assert (found.count, found.below) == (4, 2)
    assert found.mean == pytest.approx(1.0)
    assert found.half == pytest.approx(1.96 * 0.1155 / 2, abs=0.001)


CODE = """
from models.rfid_moe.analysis.experiments import Budget, allocation, spectra_of
from models.rfid_moe.analysis.synthetic import SyntheticLayer
layer = SyntheticLayer(rows=96, columns=128, count=16, seed=5)
spectra, total = spectra_of(layer), Budget().ranks(layer)
print([allocation(spectra, name, total) for name in ("rank", "fused", "frequency", "optimum")])
"""


def test_ranks_are_the_same_with_any_number_of_threads() -> None:
    found = []
    for threads in ("1", "2"):
        names = ("OPENBLAS_NUM_THREADS", "OMP_NUM_THREADS", "MKL_NUM_THREADS")
        chosen = {**os.environ, **dict.fromkeys(names, threads)}
        done = subprocess.run([sys.executable, "-c", CODE], check=True, capture_output=True, text=True, env=chosen)
        found.append(done.stdout)
    assert found[0] == found[1]
