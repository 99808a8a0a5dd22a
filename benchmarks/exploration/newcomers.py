"""Runs generated scenarios of new users: `python -m benchmarks.newcomers [--minutes 60] [--seed N] [MODEL ...]`.

Each scenario that does not pass is saved with its outcome below `--save`. The exit status is 1 if an outcome is wrong.
"""

import argparse
import time
from collections import Counter
from contextlib import suppress
from itertools import count
from pathlib import Path
from textwrap import indent

from hypothesis import HealthCheck, Phase, given, seed, settings

from tests.models.newcomers import PARAMETERS, WRONG, outcome_of, scenarios


def _batch(models: list[str], batch_seed: str) -> list[str]:
    texts: list[str] = []

    @seed(batch_seed)
    @settings(
        max_examples=50, phases=[Phase.generate], database=None, deadline=None, suppress_health_check=list(HealthCheck)
    )
    @given(scenarios(models))
    def collect(text: str) -> None:
        texts.append(text)

    collect()
    return texts


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("models", nargs="*", default=list(PARAMETERS), metavar="MODEL")
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--save", type=Path, default=Path("runs/newcomers"))
    arguments = parser.parse_args()
    end_s = time.monotonic() + 60 * arguments.minutes
    counts = Counter[str]()
    seen: set[str] = set()
    with suppress(KeyboardInterrupt):
        for text in (text for number in count() for text in _batch(arguments.models, f"{arguments.seed}.{number}")):
            if time.monotonic() > end_s:
                break
            if text in seen:
                continue
            seen.add(text)
            kind, detail = outcome_of(text)
            counts[kind] += 1
            if kind != "pass":
                path = arguments.save / kind.replace(" ", "-") / f"{arguments.seed}-{len(seen)}.yaml"
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(f"{indent(detail.strip(), '# ')}\n{text}", "utf-8")
            if kind in WRONG or len(seen) % 100 == 0:
                print(f"{len(seen):,} scenarios: {dict(counts)}", flush=True)
    print(f"{counts.total():,} scenarios in {time.process_time():,.0f} CPU seconds: {dict(counts)}")
    return int(any(counts[kind] for kind in WRONG))


if __name__ == "__main__":
    raise SystemExit(main())
