"""Finds the data files that a scenario's programs may read, so that a changed configuration invalidates stored results.

A file counts if the scenario or a source file names it. The other files of a project are often outputs, such as a
report, and must not prevent a resume.
"""

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from glob import escape, glob
from pathlib import Path

from sim.execution.identity import own_modules_of
from sim.execution.imports import imported_by
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario

_FILE_NAME = re.compile(
    r"(?<![\w.-])[\w.-]+\.(?:json[cl5]?|ya?ml|toml|ini|cfg|conf|env|properties|xml|txt|[ct]sv|sql|html|j2|tmpl)\b"
)
_SOURCE_BYTES_MAX = 1 << 20


def named_files(loaded: LoadedScenario, inputs: Iterable[str]) -> Iterator[str]:
    """`inputs` are the files that the systems list. A named file may be in the project's folders, or one level down."""
    sources = {*map(str, imported_by(own_modules_of(loaded)).files.values()), *inputs}
    names = {".env", *_FILE_NAME.findall(repr(loaded.scenario.systems))}
    for source in sources:
        with suppress(OSError):
            if os.path.getsize(source) <= _SOURCE_BYTES_MAX:
                names.update(_FILE_NAME.findall(Path(source).read_text(errors="replace")))
    scenario_file = local_or_bundled(loaded.path).resolve()
    for folder in {os.getcwd(), *folders_near(str(scenario_file))}:
        places = [folder, *(path for path in glob(f"{escape(folder)}/*/") if Path(path).name != "runs")]
        paths = (os.path.normpath(os.path.join(place, name)) for place in places for name in names)
        yield from (path for path in paths if os.path.isfile(path) and Path(path).resolve() != scenario_file)
