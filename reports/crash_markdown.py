"""Writes one finding of `sim crash --workload` as a Markdown report that needs no other file."""

import base64
import io
import os
import platform
import re
import shlex
import stat
import tarfile
from collections.abc import Iterable, Iterator
from contextlib import suppress
from gzip import compress
from pathlib import Path

from reports.crashes import format_call, label_of, needs_of
from sim.execution import run_files
from sim.explore.crashes.commands import CrashTest
from sim.explore.crashes.disks import SavedDisk, stored_bytes
from sim.explore.crashes.result import Finding
from sim.explore.crashes.software import software_in
from sim.output.visible import escape_invisible
from sim.world.units import format_count

_ROWS_MAX = 60
_SCRIPT_BYTES_MAX = 16 << 10
_DISK_BYTES_MAX = 64 << 20
_ARCHIVE_BYTES_MAX = 1 << 20
_MODELS = {
    "kill": "No power cut is needed: the disk holds every write that the program made.",
    "ext4": "The power cut follows the rules of ext4: synced data survives, and names reach the disk in order. "
    "Each unsynced sector may or may not reach the disk. The heuristic `auto_da_alloc` is off.",
    "posix": "The power cut follows only the guarantees of POSIX: synced data survives, and a rename is atomic. "
    "Unsynced names may reach the disk in any order, a sector may tear, and appended space may hold garbage.",
}


def markdown_of(finding: Finding, test: CrashTest) -> str:
    sections = (_summary(finding), _steps(finding), _reproduction(finding, test), _versions(finding))
    return "\n\n".join(block for section in sections for block in section) + "\n"


def _summary(finding: Finding) -> Iterator[str]:
    yield f"# {_text(finding.sentence)}"
    facts = [f"**Needs:** {needs_of(finding)}", f"**Error:** {_code(finding.check)}"]
    facts += [f"**Lost:** {_text(finding.loss.text)}"] if finding.loss else []
    facts += (f"**Same cause:** {_text(sentence)}" for sentence in finding.also)
    yield "\n".join(f"* {fact}" for fact in facts)
    yield f"Seedstorm found this by running the unmodified program on a simulated disk. {_MODELS[finding.needs]}"
    yield "## The calls that cause it"
    for call in finding.calls:
        yield f"{label_of(call, finding).capitalize()}: {_code(format_call(call))}"
        yield from [_block(call.source)] if call.source else []


def _steps(finding: Finding) -> Iterator[str]:
    yield "## Steps"
    yield "\n".join(
        f"{number}. {_text(crash[0].upper() + crash[1:])}." for number, crash in enumerate(finding.crashes, 1)
    )
    for role, whose in (("workload", "workload"), ("check", "recovery")):
        if calls := [f"{call.number:>4}  {format_call(call)}" for call in finding.history if call.role == role]:
            yield f"The {whose}'s file calls and prints up to that point:"
            yield _block(calls if len(calls) <= _ROWS_MAX else ["   ...", *calls[-_ROWS_MAX:]])
    if finding.check_output:
        yield "The check then prints:"
        yield _block(finding.check_output)


def _reproduction(finding: Finding, test: CrashTest) -> Iterator[str]:
    yield "## Reproduce"
    yield _block([test.command_line()], "sh")
    for name in test.scripts():
        with suppress(OSError, UnicodeDecodeError):
            if (path := Path(test.folder, name)).stat().st_size <= _SCRIPT_BYTES_MAX:
                yield f"{_code(name)}:\n\n{_block(path.read_text().splitlines())}"
    yield "## The failing disk"
    files = [f"{stat.filemode(file.mode)} {file.size:>13,}  {name}" for name, file in sorted(finding.disk.items())]
    more = [f"... and {len(files) - _ROWS_MAX:,} more"] if len(files) > _ROWS_MAX else []
    yield _block([*files[:_ROWS_MAX], *more] or ["(no files)"])
    archive = _archive(finding) if stored_bytes(finding.disk) <= _DISK_BYTES_MAX else None
    if archive is None or len(archive) > _ARCHIVE_BYTES_MAX:
        size = format_count(stored_bytes(finding.disk), "byte")
        yield f"The disk has {size}, too many to include here. It is in the folder `data` beside this report."
        return
    yield (
        "This script needs no simulator. Run it in the folder with the workload's programs. It unpacks the disk into "
        f"`failing-disk/data`{', and runs the check there' if test.check else ''}."
    )
    script = ["mkdir failing-disk && cd failing-disk && base64 -d <<'END_OF_DISK' | tar -xz &&"]
    script += [*base64.encodebytes(archive).decode().splitlines(), "END_OF_DISK", "cd data &&"]
    script += (f"truncate -s {size} -- {shlex.quote(name)} &&" for name, size in _holes(finding.disk))
    script.append(test.on_host("check", "../workload.out", "../..") or "ls -l")
    yield f"<details><summary>Script with the disk</summary>\n\n{_block(script, 'sh')}\n\n</details>"


def _holes(disk: SavedDisk) -> Iterator[tuple[str, int]]:
    """Yield the files that end in a hole, which the archive leaves out, with their sizes."""
    return ((name, file.size) for name, file in sorted(disk.items()) if file.size > len(file.content))


def _archive(finding: Finding) -> bytes:
    """Symbolic links come last, so that nothing is unpacked through one."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:

        def add(name: str, kind: bytes, mode: int, data: bytes = b"", link: str = "") -> None:
            member = tarfile.TarInfo(name)
            member.type, member.mode, member.size, member.linkname = kind, mode & 0o777, len(data), link
            archive.addfile(member, io.BytesIO(data))

        add("workload.out", tarfile.REGTYPE, 0o644, finding.printed)
        add("data", tarfile.DIRTYPE, 0o755)
        paths: dict[int, str] = {}
        for name, file in sorted(finding.disk.items(), key=lambda item: (stat.S_ISLNK(item[1].mode), item[0])):
            path = os.path.join("data", name)
            if stat.S_ISDIR(file.mode):
                add(path, tarfile.DIRTYPE, file.mode | 0o700)
            elif stat.S_ISLNK(file.mode):
                add(path, tarfile.SYMTYPE, file.mode, link=file.target)
            elif paths.setdefault(file.number, path) != path:
                add(path, tarfile.LNKTYPE, file.mode, link=paths[file.number])
            elif stat.S_ISREG(file.mode):
                add(path, tarfile.REGTYPE, file.mode | 0o600, file.data)
    return compress(buffer.getvalue(), 6, mtime=0)


def _versions(finding: Finding) -> Iterator[str]:
    own = run_files.versions()
    rows = [
        *software_in(tuple(finding.host_files)),
        ("Seedstorm", f"{own['sim']} (code {own['code'][:12]}, on Python {own['python']})"),
        ("host", f"Linux {platform.release()} on {platform.machine()}"),
    ]
    yield "## Versions"
    yield "\n".join(
        ("| software | version |", "|---|---|", *(f"| {_text(name)} | {_text(text)} |" for name, text in rows))
    )


def _text(text: str) -> str:
    return re.sub(r"[\\`*_\[\]<>|&~#@$]", r"\\\g<0>", escape_invisible(text))


def _fence(text: str, length_min: int) -> str:
    return "`" * max([length_min, *(len(run) + 1 for run in re.findall("`+", text))])


def _code(text: str) -> str:
    fence, padding = _fence(text, 1), " " if "`" in text else ""
    return f"{fence}{padding}{escape_invisible(text)}{padding}{fence}"


def _block(lines: Iterable[str], language: str = "text") -> str:
    text = escape_invisible("\n".join(lines), "\n\t")
    return f"{_fence(text, 3)}{language}\n{text}\n{_fence(text, 3)}"
