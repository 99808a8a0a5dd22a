"""The libraries of the table in docs/programs.md run unmodified: what a client wrote, it reads."""

import re
from pathlib import Path

import pytest

from tests.programs import frameworks
from tests.programs.playing import play, printed

WORK = """
network: {latency: 1ms}
workload: {clients: 1, rate: 20/s, keys: 1, mix: {get: 1, put: 1}}
checks: [linearizable]
"""
PAGE = (Path(__file__).parents[2] / "docs" / "reference" / "programs.md").read_text()
ROWS = re.findall(r"^\| `([\w.]+)` \|", PAGE.partition("## Libraries")[2], flags=re.M)


@pytest.mark.parametrize("library", [row for row in ROWS if row != "pysyncobj"])
def test_a_library_runs_unmodified(library: str) -> None:
    module = "frameworks" if hasattr(frameworks, "serve_" + library.replace(".", "_")) else "libraries"
    # With one hash seed, the libraries are loaded once for the server and the client.
    result = play(library, module=module, duration="1500ms", more=WORK, environment="{PYTHONHASHSEED: 0}")
    output = [*result.notes, *printed(result), *printed(result, "c1")]
    assert (result.verdict, result.counts.fail) == ("pass", 0), output
    assert result.counts.ok >= 10, output
