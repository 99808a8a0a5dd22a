"""Looks into the nodes that run real programs: their stacks, connections, system calls, files and memory."""

import os
import stat
import weakref
from collections import deque
from collections.abc import Sequence
from pathlib import Path

from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.moment import File, Moment, files_of
from sim.explore.debugger.processes import ProcessView, ProcessWatch, Unwind, live_processes, python_program_views
from sim.explore.debugger.steps import Step
from sim.explore.traffic.connections import Connection
from sim.programs.linux.unwinding import gdb_command
from sim.world.world import World


def _require_command(world: World, node: str) -> None:
    if not hasattr(world.nodes[node].machine, "kernel"):
        raise DebugError(f"{node} runs no Linux program; this is for the nodes of a `command:`")


def recent_calls(moment: Moment, node: str, count: int) -> list[tuple[int, str]]:
    """Return the node's last system calls with their times, and then those in which its threads are blocked."""
    from sim.programs.linux.kernel import CALL_LISTENERS
    from sim.programs.linux.x86_64.abi import CALL_NAMES

    calls: deque[tuple[int, str]] = deque(maxlen=count)

    def listen(world: World) -> None:
        kernel = weakref.proxy(world.kernel)  # a listener that held its world would keep it alive
        CALL_LISTENERS[world] = {node: lambda line: calls.append((kernel.now, line.rpartition(" #")[0]))}

    def look(world: World, _: Step) -> list[tuple[int, str]]:
        _require_command(world, node)
        processes = live_processes(world, node)
        blocked = [thread for process in processes for thread in process.threads if thread.call is not None]
        return [*calls, *((world.now, f"{one.tid} waits in {CALL_NAMES.get(one.number)}") for one in blocked)]

    return moment.timeline.visit(moment.position, look, listen)


def processes_at(moment: Moment, nodes: Sequence[str], unwind: Unwind) -> list[ProcessView]:
    def look(world: World, watch: ProcessWatch) -> list[ProcessView]:
        return [
            view for node in nodes for view in watch.views(world, node, unwind) or python_program_views(world, node)
        ]

    return moment.timeline.visit_processes(moment.position, look)


def connections_at(moment: Moment, node: str) -> tuple[list[Connection], list[Connection]]:
    """Return the connections that the node's programs hold, and those that they no longer do."""

    def look(world: World, _: Step) -> set[int]:
        held = getattr(world.nodes[node].machine, "_connections", {})
        return {one.connection_id for one in held.values() if not one.closed_by_process}

    streams = moment.timeline.visit(moment.position, look)
    own = [
        one for one in moment.timeline.connections if node in (one.client, one.server) and one.opened_ns <= moment.t_ns
    ]
    return [one for one in own if one.stream in streams], [one for one in own if one.stream not in streams]


def write_core_file(moment: Moment, node: str, file: Path, pid: int | None) -> tuple[list[str], dict[int, str]]:
    """Dump a process, by default the first. Return the command that opens it, and the other processes by pid."""

    def look(world: World, _: Step) -> tuple[list[str], dict[int, str]]:
        _require_command(world, node)
        from sim.programs.linux.x86_64.core import write_core

        live = {one.pid: one for one in live_processes(world, node)}
        if not live:
            raise DebugError(f"no process runs on {node} at this moment")
        if pid is not None and pid not in live:
            raise DebugError(f"no process {pid} on {node}; there are {', '.join(map(str, live))}")
        process = live.pop(pid or next(iter(live)))
        command = gdb_command(process, write_core(process, file), file)
        return command, {key: os.fsdecode(b" ".join(one.arguments)) for key, one in live.items()}

    return moment.timeline.visit(moment.position, look)


def copy_files(moment: Moment, node: str, folder: Path) -> tuple[int, int]:
    """Write a node's files to `current` and `after-power-cut` in a new folder. Return how many each has."""
    if folder.exists() and (not folder.is_dir() or any(folder.iterdir())):
        raise DebugError(f"{folder} exists; expected a new or empty folder")

    def look(world: World, _: Step) -> tuple[dict[str, File], dict[str, int], dict[str, str]]:
        machine, disk = world.nodes[node].machine, world.nodes[node].disk
        attributes = getattr(machine, "attributes", {})
        inodes = {**disk.volume.directory.durable, **disk.volume.files}
        own = {name: attributes[inode.number] for name, inode in inodes.items() if inode.number in attributes}
        modes, links = {name: one.mode for name, one in own.items()}, {name: one.target for name, one in own.items()}
        return files_of(world.nodes[node]), modes, links

    files, modes, links = moment.timeline.visit(moment.position, look)
    current = {name: file.current for name, file in files.items() if file.current is not None}
    durable = {name: file.durable for name, file in files.items() if file.durable is not None}
    try:
        count = _write(folder / "current", current, modes, links)
        return count, _write(folder / "after-power-cut", durable, modes, links)
    except OSError as error:
        raise DebugError(f"{error.filename or 'cannot write'}: {error.strerror}") from None


def _write(folder: Path, files: dict[str, bytes], modes: dict[str, int], links: dict[str, str]) -> int:
    """Return the number of files. Links come last, so that nothing is written through one."""
    folder.mkdir(parents=True, mode=0o700)
    for name in sorted(files, key=lambda name: bool(links.get(name))):
        parts = ["%2E%2E" if part == ".." else part.replace("\0", "%00") for part in name.split("/")]
        path = folder.joinpath(*parts)
        if not path.parent.resolve().is_relative_to(folder.resolve()):
            raise DebugError(f"{name} is reached through a symbolic link that leaves {folder}")
        path.parent.mkdir(parents=True, exist_ok=True)
        if name.endswith("/"):
            path.mkdir(exist_ok=True)
        elif links.get(name):
            path.symlink_to(links[name])
        else:
            path.write_bytes(files[name])
            path.chmod(modes.get(name, 0o644) & 0o777 | stat.S_IRUSR)
    return sum(not name.endswith("/") for name in files)
