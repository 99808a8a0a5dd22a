"""Names the software that a workload has used, with its versions, for the report of a finding."""

import hashlib
import os
import re
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from importlib.metadata import distributions
from mmap import MAP_PRIVATE, PROT_READ, mmap

from sim.programs.abi.elf import ELF_MAGIC

_PYTHON_PACKAGE = re.compile(r"(.*/(?:site|dist)-packages)/([^/.]+)")
_GO_BUILD_INFO = re.compile(rb"\nmod\t[^\n]*\n((?:(?:dep|=>)\t[^\n]*\n)+)")
_SYSTEM_FOLDERS = ("/usr/", "/lib/", "/bin/", "/sbin/")


@lru_cache(maxsize=4)
def software_in(paths: tuple[str, ...]) -> list[tuple[str, str]]:
    """Return (name, version) for these files of the host. A binary of no known package is named with its hash."""
    binaries = [path for path in paths if not _PYTHON_PACKAGE.match(path) and _is_binary(path)]
    owners = _debian_owners([path for path in binaries if path.startswith(_SYSTEM_FOLDERS)])
    found = [*_python_packages(paths), *_debian_versions(sorted(set(owners.values())))]
    for path in binaries:
        if os.path.basename(path) not in owners and "/lib-dynload/" not in path:
            found += _described_binary(path)
    return list(dict.fromkeys(found))


def _is_binary(path: str) -> bool:
    with suppress(OSError), open(path, "rb") as file:
        return file.read(len(ELF_MAGIC)) == ELF_MAGIC
    return False


def _described_binary(path: str) -> Iterator[tuple[str, str]]:
    with suppress(OSError), open(path, "rb") as file, mmap(file.fileno(), 0, MAP_PRIVATE, PROT_READ) as data:
        yield os.path.basename(path), f"SHA-256 {hashlib.sha256(data).hexdigest()[:16]}"
        found = _GO_BUILD_INFO.search(data)
        modules = found[1].decode(errors="replace") if found else ""
        del found  # a match would keep the mapping from closing
        yield from re.findall(r"dep\t(\S+)\t(\S+)", modules)


def _python_packages(paths: Sequence[str]) -> Iterator[tuple[str, str]]:
    imported: dict[str, set[str]] = {}  # the top-level names, by folder
    for match in filter(None, map(_PYTHON_PACKAGE.match, paths)):
        imported.setdefault(match[1], set()).add(match[2])
    for folder, names in imported.items():
        for distribution in sorted(distributions(path=[folder]), key=lambda distribution: distribution.name or ""):
            listed = distribution.read_text("RECORD") or distribution.read_text("top_level.txt") or ""
            if not names.isdisjoint(re.findall(r"(?m)^[^/.,\n]+", listed)):
                yield distribution.name, distribution.version


def _debian_owners(paths: Sequence[str]) -> dict[str, str]:
    """Map base names to packages. Debian may list a file of /usr/lib under /lib."""
    spellings = sorted({spelling for path in paths for spelling in (path, path.removeprefix("/usr"))})
    lines = _dpkg_query("--search", *spellings) if spellings else ""
    return {os.path.basename(path): package for package, path in re.findall(r"(?m)^([\w.+-]+)\S*: (/.*)$", lines)}


def _debian_versions(packages: Sequence[str]) -> list[tuple[str, str]]:
    lines = _dpkg_query("--show", "--showformat=${Package} ${Version}\n", *packages) if packages else ""
    return re.findall(r"(?m)^(\S+) (\S+)$", lines)


def _dpkg_query(*arguments: str) -> str:
    try:
        return subprocess.run(["dpkg-query", *arguments], capture_output=True, text=True, check=False).stdout
    except OSError:
        return ""
