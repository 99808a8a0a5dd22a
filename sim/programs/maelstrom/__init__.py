"""Puts programs that speak Maelstrom's protocol on the servers of a system. `node.py` runs them.

This module can be imported on any platform.
"""

import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from sim.model import System
from sim.programs.linux.command import Command, find_program, input_files
from sim.programs.maelstrom.json_messages import Body
from sim.world.message import Event

_SHEBANG_BYTES_MAX = 256


class Initialized(Event):
    """The program has replied to `init` and to the setup requests that follow it, such as `topology`."""


class BrokeProtocol(Event):
    """The program exited, or printed a line that is not a valid message.
    `how` is a stable name for the kind of error.
    """

    how: str
    sentence: str


@dataclass
class Cluster:
    """The test harness's view of all nodes. As in Maelstrom, the harness is outside the simulated network."""

    names: dict[str, str] = field(default_factory=dict)
    """The simulator's name for each id of the protocol: of nodes, services and clients."""
    initialized: set[str] = field(default_factory=set)
    messages: int = 0
    server_messages: int = 0
    """The messages that are neither from a client nor to one."""

    def count_message(self, source: str, target: str) -> None:
        self.messages += 1
        self.server_messages += not (source.startswith("c") or target.startswith("c"))


def protocol_id(name: str) -> str:
    """Return the node id that programs use in messages: the node's name without the system prefix."""
    return name.rpartition("/")[2]


def put_maelstrom_nodes(
    system: System, command: Command, setup: Callable[[str], Sequence[Body]], *, logged: Sequence[str] = ()
) -> None:
    """Run `command` on every server. `setup` returns the requests that a node must answer after each start.

    Add the system's other nodes before you call this function. `logged` may contain "send" and "recv", to log sent and
    received messages.
    """
    from sim.programs.maelstrom.node import MaelstromNode  # it exists only on Linux

    folders = system.folders
    command = replace(command, supervisor="never", helpers=_interpreters(command.arguments[0], folders))
    system.inputs.append(partial(input_files, command, folders))
    system.runs_programs = True
    cluster = system.shared(Cluster)
    for name in system.servers:
        system.server(name, partial(MaelstromNode, command, folders, cluster, setup(protocol_id(name)), logged))
    cluster.names = {protocol_id(name): name for name in system.factories}


def _interpreters(program: str, folders: Sequence[str]) -> list[str]:
    """Return the interpreter that a script finds through `env`, so that the node gets the one on the user's PATH."""
    path = find_program(program, folders)
    if path is None or not os.access(path, os.R_OK):
        return []
    with open(path, "rb") as file:
        line = os.fsdecode(file.readline(_SHEBANG_BYTES_MAX))
    words = line[2:].split() if line.startswith("#!") else []
    names = [word for word in words[1:] if not word.startswith("-") and "=" not in word]
    return names[:1] if names and os.path.basename(words[0]) == "env" and find_program(names[0]) else []
