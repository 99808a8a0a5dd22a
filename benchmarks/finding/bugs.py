"""Turns the entries of bugs.yaml into scenarios, and says which are held out from tuning."""

import json
import subprocess
import sys
from hashlib import sha256
from pathlib import Path
from typing import Any, Final

import yaml

from sim.scenario.loader import LoadedScenario, load_text

ROOT: Final = Path(__file__).parents[2]
PROGRAMS: Final = Path(__file__).parent / "programs"
LIBRARIES: Final = ROOT / "build" / "finding"


def _read(name: str) -> dict[str, dict[str, Any]]:
    return dict(yaml.safe_load(Path(__file__).with_name(name).read_text("utf-8").replace("LIBRARIES", str(LIBRARIES))))


_GENERAL_BUGS = _read("bugs.yaml")
AI_BUGS: Final = _read("ai_bugs.yaml")
BUGS: Final = _GENERAL_BUGS | AI_BUGS
_TAKEN = ("systems", "network", "machines", "workload", "checks")
_PIP = (sys.executable, "-m", "pip", "install", "--quiet", "--target")
_NPM = ("npm", "install", "--silent", "--ignore-scripts", "--prefix", ".")
_INSTALLS = {
    "celery-8091": {
        "python": [*_PIP, "python", "celery==5.2.7", "kombu==5.2.4", "redis==4.5.1", "setuptools<70"],
        "fixed": [*_PIP, "fixed", "celery==5.7.0", "kombu==5.7.0", "redis==8.2.1"],
    },
    "bullmq-reconnect": {
        "node_modules": [*_NPM, "bullmq-old@npm:bullmq@6.1.2", "bullmq-new@npm:bullmq@6.9.0", "ioredis@5.11.1"],
    },
    "openai": {"openai": [*_PIP, "openai", "--no-compile", "--no-deps", "openai==2.8.0", "tqdm"]},
    "litellm": {"litellm": [*_PIP, "litellm", "--no-compile", "litellm[proxy]==1.108.22"]},
    "chroma": {"chroma": [*_PIP, "chroma", "--no-compile", "chromadb==1.5.9"]},
}
"""For each bug or library, the folders that it needs and the commands that make them."""


def _hash(name: str) -> int:
    return int.from_bytes(sha256(name.encode()).digest()[:4])


HELD_OUT: Final = frozenset(sorted(_GENERAL_BUGS.keys() - {"etcd-14370"}, key=_hash)[: len(_GENERAL_BUGS) // 3])
"""An episode was written for the one that is excepted."""


def first_seed(name: str) -> int:
    """Each bug has seeds of its own, so that one lucky seed does not count for all."""
    return 1 + _hash(name) % 100_000


def install(name: str) -> None:
    for folder, command in _INSTALLS.get(name.partition("-")[0] if name in AI_BUGS else name, {}).items():
        if not (LIBRARIES / folder).exists():
            LIBRARIES.mkdir(parents=True, exist_ok=True)
            subprocess.run(command, cwd=LIBRARIES, check=True)


def version_for(name: str, mode: str) -> int | None:
    """Return the scenario's version in a mode, or None if the mode does not apply to the bug."""
    if name not in AI_BUGS:
        return int(mode[-1]) if mode.startswith("version") else 2
    has_fix = not BUGS[name].keys().isdisjoint(("bug", "fix"))
    return 3 if mode == "version-3" or (mode == "fixed" and has_fix) else None


def scenario_of(name: str, *, version: int = 2, fixed: bool = False) -> LoadedScenario:
    entry = BUGS[name]
    path = ROOT / "scenarios" / f"{entry['from']}.yaml" if "from" in entry else PROGRAMS / f"{name}.yaml"
    given = (yaml.safe_load(path.read_text("utf-8")) if "from" in entry else {}) | entry
    data = {"version": version, "name": name, "duration": "20s", "settle": "5s", **entry.get("scenario", {})}
    data |= {key: given[key] for key in _TAKEN if key in given}
    data["systems"] = {system: {"nodes": 1, **options} for system, options in given["systems"].items()}
    data["nemesis"] = {"except": entry["except"]} if "except" in entry else "auto"
    return load_text(json.dumps(data), str(path), tuple(entry.get("fix" if fixed else "bug", ())))
