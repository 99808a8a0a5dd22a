"""Runs unmodified programs as nodes on the simulated network, clock and disk.

`program` creates a model (a system that scenarios can run) from a program. `put` adds a Python program to a model of
your own, and `put_command` adds any Linux program, described by a `Command`. `put_maelstrom_nodes` adds a program whose
standard input and output are connected to the network; each line is a `JsonMessage`.

`operation` records a client operation for the checks. `roll_out` is a fault that restarts the servers one by one.
`Assertions` and `Verify` check the properties that a service declares, and `client_verbs` finds the operations of its
client class. `put_provider` runs a simulated LLM provider. Each name is imported on first use.
"""

import importlib
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from sim.programs.containers.options import Bind, ContainerOptions, signal_number
    from sim.programs.env_file import find_env_file, read_env_files
    from sim.programs.linux.command import (
        Command,
        Probe,
        command_problems,
        find_program,
        scenario_folders,
        writable_path_problem,
    )
    from sim.programs.linux.installations import CannotRun, find_installation, installed_in
    from sim.programs.maelstrom import BrokeProtocol, Cluster, Initialized, protocol_id, put_maelstrom_nodes
    from sim.programs.maelstrom.json_messages import Body, JsonMessage, answers, is_reply, json_message
    from sim.programs.model_builder import leader_by_output, program, put, put_command
    from sim.programs.promises.antithesis import Assertions
    from sim.programs.promises.client_class import client_verbs, read_client_class
    from sim.programs.promises.operations import operation
    from sim.programs.promises.verification import Verify
    from sim.programs.provider_system import put_provider, read_recorded_replies
    from sim.programs.rolling_restart import roll_out

_MODULES = {
    "Assertions": ".promises.antithesis",
    "Verify": ".promises.verification",
    "client_verbs": ".promises.client_class",
    "read_client_class": ".promises.client_class",
    "Bind": ".containers.options",
    "ContainerOptions": ".containers.options",
    "signal_number": ".containers.options",
    "scenario_folders": ".linux.command",
    "Command": ".linux.command",
    "Probe": ".linux.command",
    "command_problems": ".linux.command",
    "writable_path_problem": ".linux.command",
    "find_env_file": ".env_file",
    "read_env_files": ".env_file",
    "find_program": ".linux.command",
    "CannotRun": ".linux.installations",
    "find_installation": ".linux.installations",
    "installed_in": ".linux.installations",
    "leader_by_output": ".model_builder",
    "operation": ".promises.operations",
    "program": ".model_builder",
    "put": ".model_builder",
    "put_command": ".model_builder",
    "put_provider": ".provider_system",
    "read_recorded_replies": ".provider_system",
    "roll_out": ".rolling_restart",
    "Body": ".maelstrom.json_messages",
    "JsonMessage": ".maelstrom.json_messages",
    "answers": ".maelstrom.json_messages",
    "is_reply": ".maelstrom.json_messages",
    "json_message": ".maelstrom.json_messages",
    "BrokeProtocol": ".maelstrom",
    "Cluster": ".maelstrom",
    "Initialized": ".maelstrom",
    "protocol_id": ".maelstrom",
    "put_maelstrom_nodes": ".maelstrom",
}

__all__ = [
    "Assertions",
    "Bind",
    "Body",
    "BrokeProtocol",
    "CannotRun",
    "Cluster",
    "Command",
    "ContainerOptions",
    "Initialized",
    "JsonMessage",
    "Probe",
    "Verify",
    "answers",
    "client_verbs",
    "command_problems",
    "find_env_file",
    "find_installation",
    "find_program",
    "installed_in",
    "is_reply",
    "json_message",
    "leader_by_output",
    "operation",
    "program",
    "protocol_id",
    "put",
    "put_command",
    "put_maelstrom_nodes",
    "put_provider",
    "read_client_class",
    "read_env_files",
    "read_recorded_replies",
    "roll_out",
    "scenario_folders",
    "signal_number",
    "writable_path_problem",
]


def __getattr__(name: str) -> object:
    if name not in _MODULES:
        raise AttributeError(f"module 'sim.programs' has no attribute {name!r}; public names: {', '.join(__all__)}")
    return getattr(importlib.import_module(_MODULES[name], __name__), name)
