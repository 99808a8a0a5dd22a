"""Reads all stores of a run: servers through the client's process, and disks directly."""

from collections.abc import Sequence

from sim.recorded.driver import CannotReplay, Procedure
from sim.recorded.logins import Access, StorePlan
from sim.scenario.roles import roles_of
from sim.scenario.schema import Scenario
from sim.stores.contents import Contents, File
from sim.stores.store import Unreadable
from sim.stores.table import DISK_READERS
from sim.world.node import Node
from sim.world.world import World


class UnreadableServer(CannotReplay):
    """No login for `system` has worked."""

    def __init__(self, system: str, message: str) -> None:
        super().__init__(message)
        self.system = system


class StoreReader:
    """It follows the file system calls of a run, so it must exist before the first request."""

    def __init__(self, world: World, scenario: Scenario) -> None:
        self._world = world
        self._roles = roles_of(scenario)
        self._disk_readers = [reader(world) for reader in DISK_READERS]

    def facts(self) -> set[str]:
        return {fact for reader in self._disk_readers for fact in reader.facts()}

    def read(self, plan: StorePlan) -> Procedure[Contents]:
        """Each name begins with that of its system or node. Raise CannotReplay."""
        contents = Contents()
        for system in plan.systems_to_read():
            yield from _read_server(system, plan.accesses[system], contents)
        for node in self._world.nodes.values():
            if node.disk_if_created is not None and not node.is_client and self._roles.get(node.system) != "external":
                self._read_disk(node, plan, contents)
        return contents

    def _read_disk(self, node: Node, plan: StorePlan, contents: Contents) -> None:
        is_application = node.machine is not None and node.system not in plan.accesses
        for reader in self._disk_readers:
            if reader.reads_only_applications and not is_application:
                continue
            try:
                found = reader.read(node, plan.facts)
            except Unreadable as error:
                raise CannotReplay(str(error)) from None
            contents.add(node.name, found)
            for place, files in found.files.items():  # any replica may get a request, so their files count together
                contents.files.setdefault(f"{node.system}.{place}", []).extend(files)


def _read_server(system: str, accesses: Sequence[Access], contents: Contents) -> Procedure[None]:
    errors = []
    for server, login in accesses:
        error, result = yield ("read", server.name, tuple(login))
        if not error:
            tables, files, keys = result
            contents.add(system, Contents(tables, keys=keys))
            contents.files |= {f"{system}.{place}": list(map(File._make, files[place])) for place in files}
            return
        errors.append(error)
    raise UnreadableServer(system, f"{system} cannot be read: {errors[0]}; `requests.stores` takes a URL with a login")
