"""Lists on a `command:` whose output tells who leads, so that faults can aim at `leader`."""

from dataclasses import replace
from typing import Any

from models.program import LISTS
from sim import System
from sim.programs import leader_by_output, put_command

_LEADS = ("(?i)entering leader state", "(?i)entering (follower|candidate|learner) state")


def build(system: System[Any]) -> None:
    command = system.parameters.as_command(system.folders)
    addresses = ["{ip}:7001", *(f"{{ip:{server}}}:7001" for server in system.servers)]
    command = replace(command, arguments=[*command.arguments, *addresses], ready=7000, leader=_LEADS)
    put_command(system, command, system.parameters.client, client_environment={"SERVERS": ",".join(system.servers)})


MODEL = replace(LISTS, build=build, roles={"leader": leader_by_output}, needs_only_majority=lambda _: True)
