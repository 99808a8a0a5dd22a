"""Every structure that is declared below sim/programs/linux has the size and the offsets that the C headers give it."""

import importlib
import pkgutil
import platform
import shutil
import subprocess
import sys
from typing import Annotated

import pytest

from sim.programs import abi
from sim.programs.abi.structure import I16, I32, I64, Structure
from sim.programs.abi.time import Itimerspec, Timespec
from sim.programs.linux import x86_64

needs_headers = pytest.mark.skipif(
    (sys.platform, platform.machine()) != ("linux", "x86_64") or not shutil.which("cc"),
    reason="needs a C compiler for Linux on x86-64",
)


def declared_structures():
    for package in (abi, x86_64):
        for module in pkgutil.iter_modules(package.__path__, f"{package.__name__}."):
            importlib.import_module(module.name)
    return [kind for kind in Structure.__subclasses__() if kind.__module__ != __name__]


def disagreements(kinds):
    """Return the compiler's complaints about structures that have the same headers."""
    claims = []
    for kind in kinds:
        claims.append(f"sizeof({kind.c_type}) == {kind.size}")
        for name, field in kind.fields.items():
            if not name.startswith("_"):
                claims.append(f"__builtin_offsetof({kind.c_type}, {name}) == {field.offset}")
                claims.append(f"sizeof((({kind.c_type} *)0)->{name}) == {field.size}")
    lines = [f"#include <{header}>" for header in kinds[0].headers.split()]
    lines += [f'_Static_assert({claim}, "{claim}");' for claim in claims]
    command = ["cc", "-D_GNU_SOURCE", "-fsyntax-only", "-xc", "-"]
    done = subprocess.run(command, input="\n".join(lines), capture_output=True, text=True, check=False)
    return done.stderr if done.returncode else ""


@needs_headers
def test_every_structure_is_laid_out_as_in_the_c_headers():
    by_headers = {}
    for kind in declared_structures():
        by_headers.setdefault(kind.headers, []).append(kind)
    assert Timespec in by_headers["time.h"]
    complaints = "".join(map(disagreements, by_headers.values()))
    assert not complaints, complaints


@needs_headers
def test_a_field_of_the_wrong_width_is_noticed():
    class Narrow(Structure, c_type="struct timespec", headers="time.h"):
        tv_sec: I64
        tv_nsec: I32

    assert "tv_nsec) == 4" in disagreements([Narrow])


def test_padding_is_zero_and_inner_structures_come_back():
    class Mixed(Structure, c_type="", headers=""):
        short: I16
        timer: Itimerspec
        name: Annotated[bytes, 3]

    value = Mixed(-1, Itimerspec(Timespec(1, 2), Timespec(3, 4)), b"abc")
    words = b"".join(number.to_bytes(8, "little") for number in (0xFFFF, 1, 2, 3, 4))
    assert value.pack() == words + b"abc" + bytes(5)
    assert list(Mixed.unpack_array(value.pack() * 2)) == [value, value]
