"""Each finding in a job queue repeats, with the symptom that docs/findings/queues.md describes."""

from pathlib import Path

import pytest

from sim import load, run
from tests.campaign import soak_only
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers, verdict

pytestmark = [needs_linux, needs_servers, soak_only]

FOLDER = Path(__file__).parents[3] / "scenarios" / "findings" / "queues"
SYMPTOMS = {
    "arq-deaf": "'plain-1': 'queued'",
    "arq-enqueue": "'plain-2': 'not_found'",
    "celery-fetch": "'plain-1': 'gone'",
    "docket-waiter": "'locked-2': 'scheduled'",
    "dramatiq-consumer": "'retried-3': 'delayed'",
    "dramatiq-fetch": "'plain-1': 'stored'",
    "dramatiq-pipeline": "'dependent-1': 'gone'",
    "procrastinate-finish": "'locked-2': 'todo'",
    "rq-retry": "'retried-1': 'scheduled'",
    "saq-group": "two jobs held one lock",
    "saq-sweep": "'plain-1': 'aborting'",
    "streaq-dependent": "'dependent-1': 'queued'",
    "taskiq-idle": "'plain-1': 'waiting'",
}


@pytest.mark.parametrize("name", sorted(path.stem for path in FOLDER.glob("*.yaml")))
def test_a_finding_repeats(name: str) -> None:
    if not (FOLDER / "build").exists():
        pytest.skip("`make findings-queues` gets the libraries")
    result = run(load(FOLDER / f"{name}.yaml"))
    assert result.as_expected
    assert SYMPTOMS[name] in repr(verdict(result, "verify"))
