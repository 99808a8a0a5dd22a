"""Finds the servers that hold a scenario's data, and the logins to try for each."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple
from urllib.parse import unquote

from sim.model import find_model
from sim.programs.machine.addresses import hostname
from sim.programs.machine.tcp import Connection
from sim.scenario.deployment import server_names
from sim.scenario.roles import program_of, roles_of, words_of
from sim.scenario.schema import RequestsEntry, Scenario, SystemEntry
from sim.stores.store import Login, Server, Settings
from sim.stores.table import SERVERS, server_matching, server_of_image
from sim.wire.conversation import Conversation
from sim.wire.http import HttpRequest
from sim.world.world import ConnectionEnd, World

_URL = re.compile(
    r"(?P<scheme>[a-z][\w+]*)://(?:(?P<user>[^:@/\s]*)(?::(?P<password>[^@\s]*))?@)?(?P<host>[\w.-]+)(?::(?P<port>\d+))?"
    r"(?=(?P<target>\S*))(?:/(?P<database>[\w-]*))?"
)


class Access(NamedTuple):
    """One way to read a system."""

    server: Server
    login: Login


@dataclass
class StorePlan:
    """How to read the stores. It starts with what the scenario says, and the fault-free runs complete it."""

    accesses: dict[str, list[Access]]
    """By system, in the order in which they are tried. A store without a reader has none."""
    unreadable: dict[str, str] = field(default_factory=dict)
    """By system, why it cannot be read even without faults, and what the user can do."""
    facts: set[str] = field(default_factory=set)
    """See `DiskReader.facts`."""

    def systems_to_read(self) -> list[str]:
        return [system for system, accesses in self.accesses.items() if accesses and system not in self.unreadable]


def ignore_entry_of(system: str) -> str:
    """Return the entry of `requests.ignore` for a whole store. `db.*` would also match the tables of `app.db`."""
    return f"store:{system}"


def is_ignored(system: str, options: RequestsEntry) -> bool:
    return "*" in options.ignore or ignore_entry_of(system) in options.ignore


def plan_of(scenario: Scenario, options: RequestsEntry) -> StorePlan:
    """Take logins from `requests.stores`, from the settings of the servers, and from URLs in any system's variables."""
    roles = roles_of(scenario)
    stores = [name for name, role in roles.items() if role == "store"]
    values = [value for entry in scenario.systems.values() for value in _variables_of(entry).values()]
    found = list(_from_urls(scenario, options.stores))
    for name in stores:
        found += _from_settings(scenario, name, server_matching(_software_of(scenario.systems[name])))
    # In a variable, a URL such as s3://NAME names a bucket, even if a system has the same name.
    found += [(name, access) for name, access in _from_urls(scenario, values) if access.server.logins]
    for name in roles:
        if roles[name] == "service" and scenario.systems[name].role is None:
            found += _from_settings(scenario, name, server_of_image(program_of(scenario.systems[name])))
    accesses: dict[str, list[Access]] = {name: [] for name in stores}
    for name, access in dict.fromkeys(found):
        if ignore_entry_of(name) in options.ignore:
            continue
        if access.server.is_read_if_ignored or "*" not in options.ignore:
            accesses.setdefault(name, []).append(access)
    return StorePlan(accesses)


def _variables_of(entry: SystemEntry) -> dict[str, str]:
    given = entry.parameters.get("environment")
    return {key: str(value) for key, value in given.items()} if isinstance(given, dict) else {}


def _software_of(entry: SystemEntry) -> str:
    image = str(entry.parameters.get("container", ""))
    return " ".join((find_model(entry.model).server_software, image, *words_of(entry, "command")[:1]))


def _from_urls(scenario: Scenario, texts: Iterable[str]) -> Iterator[tuple[str, Access]]:
    systems = {
        host: name
        for name, entry in scenario.systems.items()
        for host in (name.lower(), *entry.aliases, hostname(server_names(scenario)[name][0]))
    }
    for url in (match for text in texts for match in _URL.finditer(text)):
        server = server_matching(url["scheme"])
        if server is not None and url["host"] in systems:
            user, password, database = (unquote(url[part] or "") for part in ("user", "password", "database"))
            login = Login(url["host"], int(url["port"] or server.port), user, password, database, url["target"])
            yield systems[url["host"]], Access(server, login)


def _from_settings(scenario: Scenario, name: str, server: Server | None) -> Iterator[tuple[str, Access]]:
    if server is None or server.logins is None:
        return
    entry = scenario.systems[name]
    runs_entrypoint = "container" in entry.parameters and not find_model(entry.model).server_software
    settings = Settings(words_of(entry, "command"), _variables_of(entry), runs_entrypoint)
    address = Login(hostname(server_names(scenario)[name][0]), server.port)
    for login in server.logins(address, settings):
        yield name, Access(server, login)


class StoreDetector:
    """Adds to a plan the systems that answer another system's requests to a store. It changes nothing in the run."""

    def __init__(self, world: World, scenario: Scenario, options: RequestsEntry, plan: StorePlan) -> None:
        self._world = world
        self._options = options
        self._plan = plan
        self._variables = [_variables_of(entry) for entry in scenario.systems.values()]
        self._conversations: defaultdict[tuple[int, bool], Conversation] = defaultdict(Conversation)
        world.write_observers.append(partial(self._on_write, uses_tls=False))
        world.plain_text_observers.append(partial(self._on_write, uses_tls=True))

    def _on_write(self, writer: str, end: ConnectionEnd, data: bytes, *, uses_tls: bool) -> None:
        node = self._world.nodes[writer]
        peer = self._world.nodes.get(end.peer)
        if peer is None or node.is_client or peer.is_client or peer.system == node.system:
            return
        system = peer.system if end.has_connected else node.system
        if not data or self._plan.accesses.get(system) or is_ignored(system, self._options):
            return
        conversation = self._conversations[end.connection_id, uses_tls]
        if end.has_connected:
            conversation.from_client(data)
            return
        request = next((reply.request.http for reply in conversation.from_server(data) if reply.request), None)
        if request is not None and isinstance(end, Connection):
            self._recognise(system, Login(hostname(writer), end.local_port, uses_tls=uses_tls), request)

    def _recognise(self, system: str, address: Login, request: HttpRequest) -> None:
        for server in SERVERS:
            if server.logins_from_request is not None:
                for login in server.logins_from_request(address, request, self._variables):
                    self._plan.accesses.setdefault(system, []).append(Access(server, login))
