"""Finds out which of the optional parts work on this machine, for `sim doctor`."""

import json
import os
import shutil
import sys
from importlib.util import find_spec
from typing import NamedTuple

from sim.execution.running import run
from sim.model import find_model, model_names
from sim.programs.containers.compose import compose_command
from sim.programs.host import Unavailable
from sim.programs.linux.x86_64.build import built_parts
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario, load_text
from sim.world.crash_site import ModelCrash

_PROBE = """
import mmap, threading
print(id(None), id(object()), id(bytes(4000)), id(bytes(1 << 20)), open("/proc/self/maps").read())
threading.Thread().start()
mmap.mmap(-1, 1 << 40, mmap.MAP_PRIVATE)
print("reserved")
"""
"""It shows its addresses, makes the C library try clone3, and reserves more memory than a host has."""


class Part(NamedTuple):
    """If it is not `ok`, `detail` says what to do."""

    name: str
    ok: bool
    detail: str

    def __str__(self) -> str:
        return f"  {'ok' if self.ok else 'no':<5}{self.name:<12} {self.detail}"


def examine_installation() -> list[Part]:
    """No server is started, and no container engine or registry is asked."""
    compiler = _compiler()
    servers = [name for name in model_names() if find_model(name).default_role == "store"]
    return [
        _extra("programs", "greenlet"),
        compiler,
        *([*_tracing(), *map(_server, servers)] if compiler.ok else []),
        _extra("containers", "cryptography", "zstandard"),
        _compose(),
        _images(),
        _tool("gdb", "the stacks of compiled programs in `sim debug`", "gdb"),
        _tool("addr2line", "the lines of source in `sim crash`", "binutils"),
    ]


def _extra(name: str, *modules: str) -> Part:
    missing = ", ".join(module for module in modules if find_spec(module) is None)
    return Part(name, not missing, f"no {missing}; install the extra `{name}`" if missing else "the extra is installed")


def _compiler() -> Part:
    try:
        built_parts()
    except Unavailable as error:
        return Part("compiler", False, str(error))
    return Part("compiler", True, "the C parts are built")


def _scenario(**system: object) -> LoadedScenario:
    return load_text(json.dumps({"version": 2, "name": "doctor", "duration": "1s", "systems": {"main": system}}))


def _tracing() -> list[Part]:
    """Run one seed here twice, and once as in a container."""
    from sim.programs.linux.host_limits import host_limits  # these exist only on Linux
    from sim.programs.linux.x86_64.container_profile import under_container_profile

    if not (traced := _ptrace()).ok:
        return [traced]
    loaded = _scenario(model="program", parameters={"command": [sys.executable, "-I", "-S", "-c", _PROBE], "job": True})
    try:
        first, second = run(loaded), run(loaded)
    except ModelCrash as error:
        return [traced, Part("addresses", False, str(error).partition("\n")[0])]
    repeats = bool(first.printed) and first.fingerprint == second.fingerprint
    addresses = Part("addresses", repeats, "they repeat in each run" if repeats else "two runs of one seed differ")
    limits = "; ".join(note for _, note in host_limits())
    reserves = not limits and any(text == "reserved" for *_, text in first.printed)
    memory = Part("memory", reserves, "a program can reserve 1 TiB" if reserves else limits or "reserving 1 TiB fails")
    try:
        is_same = under_container_profile(lambda: run(loaded)).fingerprint == first.fingerprint
        detail = f"a run is {'the' if is_same else 'not the'} same under an imitation of Docker's default profile"
    except (ModelCrash, OSError) as error:
        is_same, detail = False, str(error).partition("\n")[0]
    return [traced, addresses, memory, Part("seccomp", is_same, detail)]


def _ptrace() -> Part:
    try:
        result = run(_scenario(model="program", nodes=1, parameters={"command": "echo traced", "job": True}))
    except ScenarioErrors as error:
        return Part("ptrace", False, error.problems[0].message)
    except ModelCrash as error:
        return Part("ptrace", False, str(error).partition("\n")[0])
    ran = any(text == "traced" for *_, text in result.printed)
    return Part("ptrace", ran, "a Linux program ran as a node" if ran else "`echo` printed nothing on a node")


def _server(model: str) -> Part:
    try:
        _scenario(model=model)
    except ScenarioErrors as error:
        return Part(model, False, error.problems[0].message)
    return Part(model, True, "the server is installed")


def _compose() -> Part:
    try:
        return Part("compose", True, " ".join(compose_command()))
    except Unavailable as error:
        return Part("compose", False, str(error))


def _images() -> Part:
    if layout := os.environ.get("SEEDSTORM_IMAGES"):
        exists = os.path.exists(layout)
        return Part("images", exists, f"SEEDSTORM_IMAGES names {layout}" + ("" if exists else ", which does not exist"))
    tools = ", ".join(filter(shutil.which, ("docker", "podman", "skopeo")))
    return Part(
        "images",
        bool(tools),
        f"on PATH: {tools}" if tools else "install docker, podman or skopeo to find images by name",
    )


def _tool(program: str, purpose: str, package: str) -> Part:
    path = shutil.which(program)
    return Part(program, path is not None, path or f"install {package} for {purpose}")
