"""Errors of outputs: tokens are routed as often as they should be, and answers lose what the matrices lose."""

from dataclasses import replace
from math import sqrt

import numpy as np
import pytest

from models.rfid_moe.analysis.experiments import Budget, allocation, errors, spectra_of, weight_error
from models.rfid_moe.analysis.outputs import Batch, draw_batch, output_error, route
from models.rfid_moe.analysis.synthetic import SyntheticLayer
from models.rfid_moe.protocol.compression.basis import shared_basis

SMALL = SyntheticLayer(rows=16, columns=24, count=16)


def test_every_token_has_different_experts_and_every_expert_its_share_of_pairs() -> None:
    use, tokens = replace(SMALL, count=64).frequencies(), 20_000
    chosen = route(np.random.default_rng(1), use, 4, tokens)
    assert chosen.shape == (tokens, 4)
    assert all(len(set(row)) == 4 for row in chosen.tolist())
    there = np.bincount(chosen.ravel(), minlength=64) / tokens
    off = (there - 4 * use) / np.sqrt(4 * use * (1 - 4 * use) / tokens)
    assert np.abs(off).max() < 4


def test_an_expert_that_is_in_every_token_can_be_had_and_no_more_than_that() -> None:
    random = np.random.default_rng(1)
    chosen = route(random, np.array([0.5, 0.25, 0.125, 0.125]), 2, 500)
    assert (chosen == 0).sum(axis=1).tolist() == [1] * 500
    with pytest.raises(ValueError, match="at most 1/3, once in each token"):
        route(random, np.array([0.5, 0.25, 0.125, 0.125]), 3, 500)


@pytest.mark.parametrize("name", ["fused", "optimum"])
def test_what_answers_lose_is_what_the_matrices_lose_token_by_token(name: str) -> None:
    spectra, weights = spectra_of(SMALL), SMALL.weights()
    ranks, batch = allocation(spectra, name, Budget().ranks(SMALL)), draw_batch(SMALL, SMALL.drifted(), 50)
    off = weights.copy()
    for group, kept in zip(spectra.groups, ranks, strict=True):
        members = list(group)
        shares = SMALL.frequencies()[members] if name == "optimum" else None
        off[members] -= shared_basis(weights[members], kept, shares).weights
    rows = zip(batch.tokens, batch.experts, batch.gates, strict=True)
    squares = [np.sum(np.tensordot(gates, off[experts] @ token, axes=1) ** 2) for token, experts, gates in rows]
    assert output_error(spectra.bases(name), spectra.groups, ranks, batch) == pytest.approx(np.mean(squares))


@pytest.mark.parametrize("name", ["uniform", "fused", "optimum"])
def test_over_all_directions_the_error_of_outputs_is_that_of_weights(name: str) -> None:
    """Every expert answers every unit vector, with a gate whose square is its frequency: sum f_e |W_e - W~_e|^2."""
    spectra, use = spectra_of(SMALL), SMALL.drifted()
    experts = np.repeat(np.arange(SMALL.count), SMALL.columns)[:, None]
    batch = Batch(np.tile(np.eye(SMALL.columns), (SMALL.count, 1)), experts, np.sqrt(use)[experts])
    bases, ranks = spectra.bases(name), allocation(spectra, name, Budget().ranks(SMALL))
    lost, whole = (output_error(bases, spectra.groups, kept, batch) for kept in (ranks, [0] * len(ranks)))
    assert lost / whole == pytest.approx(weight_error(bases, spectra.groups, ranks, use), rel=1e-9)


def test_on_white_noise_errors_of_outputs_are_those_of_weights_unless_experts_have_much_in_common() -> None:
    def ratios(layer: SyntheticLayer) -> "np.ndarray[tuple[int, ...], np.dtype[np.float64]]":
        found = errors(layer, range(1, 41), ("uniform",))
        outputs, weights = (np.array(found[metric]["as calibrated"]["uniform"]) for metric in ("outputs", "weights"))
        return np.asarray(outputs / weights)

    apart, alike = ratios(SMALL), ratios(replace(SMALL, common=1.0))
    assert abs(apart.mean() - 1) < 3 * apart.std(ddof=1) / sqrt(40)
    assert alike.mean() < 1 - 5 * alike.std(ddof=1) / sqrt(40)
