"""Runs the stack's mutants (planted bugs), and reports which check finds each one and which layer it blames.

    python -m benchmarks.stack_mutants [NAME ...] [--recipe 20] [--swarm 0] [--file runs/stack-mutants.jsonl] [--table]

Each mutant runs on its recipe, the scenario written to expose it, until an expected check fails. It can also run on the
random faults of the swarm scenario. Results are saved, so the command resumes after an interruption. The exit status is
1 if a recipe misses its mutant or a verdict blames the wrong layer.
"""

import argparse
import json
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from hashlib import blake2b
from pathlib import Path

from models.stack.model import ORGANISATIONS, STACK
from models.stack.mutants.layers import HOST_LAYERS
from sim.execution.identity import code_hash
from sim.execution.running import run
from sim.model import Mutant
from sim.scenario.loader import load
from sim.world.crash_site import ModelCrash

FILE = Path("runs/stack-mutants.jsonl")
SWARM = "scenarios/stack/swarm.yaml"
REGISTRY = {**STACK.mutants, **ORGANISATIONS.mutants}
NO_LAYER = "none"
"""The blamed layer if every layer passes its checks, as expected for a bug in an adapter."""


@dataclass(frozen=True)
class Row:
    """The result of one run. `ground` is the scenario file, and `named` is the layer that was blamed."""

    code: str
    mutant: str
    ground: str
    seed: int
    failed: tuple[str, ...]
    named: str
    cpu_s: float

    @property
    def finds(self) -> tuple[str, ...]:
        """The failed checks that the mutant is expected to break, strongest first."""
        return tuple(check for check in REGISTRY[self.mutant].breaks if check in self.failed)


class Rows:
    """An append-only file of results. It ignores results from other versions of the code or the scenario."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._code = code_hash()
        self._rows: dict[tuple[str, str, int], Row] = {}
        for row in _read_rows(file):
            if row.mutant in REGISTRY and row.code == self.identity(row.ground):
                self._rows[row.mutant, row.ground, row.seed] = row

    def identity(self, ground: str) -> str:
        """Return a hash of the code and the scenario."""
        return blake2b((self._code + Path(ground).read_text()).encode(), digest_size=8).hexdigest()

    def row(self, mutant: Mutant, ground: str, seed: int) -> Row:
        """Return the saved result, or run the seed if there is none."""
        key = mutant.name, ground, seed
        if key not in self._rows:
            row = _run(self.identity(ground), mutant, ground, seed)
            self.add(row)
            found, position = ", ".join(row.finds) or "not found", f"{Path(ground).stem:26} seed {seed:<4}"
            print(f"{mutant.name:32} {position} {row.cpu_s:5.1f} s  {found}", file=sys.stderr)
        return self._rows[key]

    def add(self, row: Row) -> None:
        self._rows[row.mutant, row.ground, row.seed] = row
        self._file.parent.mkdir(parents=True, exist_ok=True)
        with self._file.open("a") as out:
            out.write(json.dumps(asdict(row)) + "\n")

    def of(self, mutant: str, ground: str) -> list[Row]:
        """Return the saved results of a mutant on a scenario, sorted by seed."""
        return sorted(
            (row for (a, b, _), row in self._rows.items() if (a, b) == (mutant, ground)), key=lambda r: r.seed
        )


def _read_rows(file: Path) -> Iterator[Row]:
    """Read the saved results, and skip torn lines."""
    for line in file.read_text().splitlines() if file.exists() else ():
        try:
            fields = json.loads(line)
        except json.JSONDecodeError:
            continue
        yield Row(**{**fields, "failed": tuple(fields["failed"])})


def _run(code: str, mutant: Mutant, ground: str, seed: int) -> Row:
    began = time.process_time()
    loaded = load(ground, (f"systems.stack.mutant={mutant.name}", "expect=pass"))
    try:
        result = run(loaded, seed)
    except ModelCrash as crash:
        return Row(code, mutant.name, ground, seed, (f"crash: {crash}".splitlines()[0],), "", _since(began))
    verdict = next(verdict for verdict in result.checks if verdict.check == "layers")
    named = verdict.variant.partition("/")[0] if verdict.status == "fail" else NO_LAYER
    failed = tuple(sorted(verdict.check for verdict in result.failed))
    return Row(code, mutant.name, ground, seed, failed, named, _since(began))


def _since(began: float) -> float:
    return round(time.process_time() - began, 2)


@dataclass(frozen=True)
class Line:
    """A line of the table. `seeds` counts the recipe's runs (0: not found), and `swarm` is (found, tried)."""

    name: str
    found_by: str
    expected: tuple[str, ...]
    named: str
    seeds: int
    swarm: tuple[int, int]
    first: int

    @property
    def is_right(self) -> bool:
        """Whether it was found, and the verdict named its layer."""
        return self.seeds > 0 and self.named in self.expected

    def cells(self) -> tuple[str, ...]:
        found, tried = self.swarm
        named = self.named if self.is_right else f"**{self.named or '-'}**"
        seen = f"{found} of {tried}" + (f", first {self.first}" if found else "") if tried else ""
        return self.name, self.found_by or "**not found**", named, str(self.seeds or "-"), seen


def expected_of(mutant: str) -> tuple[str, ...]:
    """Return the layers that the verdict may blame for a mutant."""
    if mutant == "stale-read":  # the stack plants it in the replicas of its Raft groups
        return HOST_LAYERS["raft"]
    layer = mutant.partition("/")[0] if "/" in mutant else ""
    return HOST_LAYERS.get(layer, (layer,)) if layer else (NO_LAYER,)


def line_of(mutant: Mutant, rows: Rows) -> Line:
    recipe = rows.of(mutant.name, mutant.scenario)
    position, hit = next(((n, row) for n, row in enumerate(recipe, 1) if row.finds), (0, None))
    swarm = rows.of(mutant.name, SWARM)
    finds = [row.seed for row in swarm if row.finds]
    found_by, named = (hit.finds[0], hit.named) if hit else ("", "")
    first = finds[0] if finds else 0
    return Line(mutant.name, found_by, expected_of(mutant.name), named, position, (len(finds), len(swarm)), first)


def campaign(mutants: Sequence[Mutant], rows: Rows, recipe: int, swarm: int) -> None:
    """Run the seeds that have no saved result."""
    for mutant in mutants:
        for seed in range(1, recipe + 1):
            if rows.row(mutant, mutant.scenario, seed).finds:
                break
        if mutant.name in STACK.mutants:
            for seed in range(1, swarm + 1):
                rows.row(mutant, SWARM, seed)


def show(lines: Sequence[Line]) -> None:
    header = ("mutant", "found by", "lowest broken layer", "seeds of its recipe", "seeds of swarm")
    for cells in (header, tuple("---" for _ in header), *(line.cells() for line in lines)):
        print("| " + " | ".join(cells) + " |")
    right = sum(line.is_right for line in lines)
    tried = [line for line in lines if line.swarm[1]]
    print(f"\n{right} of {len(lines)} found by their recipes, with the right layer named.", end="")
    print(f" By swarm {sum(line.swarm[0] > 0 for line in tried)} of {len(tried)}." if tried else "")


def main(argv: Sequence[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.stack_mutants")
    parser.add_argument("names", nargs="*", metavar="NAME", help="mutants; all of them if none is named")
    parser.add_argument("--recipe", type=int, default=20, help="the maximum number of seeds for a mutant's recipe")
    parser.add_argument("--swarm", type=int, default=0, help="the number of swarm seeds for each mutant")
    parser.add_argument("--file", type=Path, default=FILE)
    parser.add_argument("--table", action="store_true", help="only print the saved results")
    options = parser.parse_args(argv)
    unknown = [name for name in options.names if name not in REGISTRY]
    if unknown:
        parser.error(f"no mutant {unknown[0]!r}; there are {', '.join(REGISTRY)}")
    mutants = [REGISTRY[name] for name in options.names or REGISTRY]
    rows = Rows(options.file)
    try:
        if not options.table:
            campaign(mutants, rows, options.recipe, options.swarm)
    except KeyboardInterrupt:
        print("stopped; the same command resumes from here", file=sys.stderr)
    lines = [line_of(mutant, rows) for mutant in mutants]
    show(lines)
    return 0 if all(line.is_right for line in lines) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
