"""What the file of a store provides: a `Server` if it is read over the network, or else a `DiskReader`."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sim.stores.contents import Contents
from sim.wire.http import HttpRequest

if TYPE_CHECKING:
    from sim.world.node import Node
    from sim.world.world import World

TIMEOUT_S: Final = 10


class Login(NamedTuple):
    """How to reach a server. All databases that the user may read count; `database` is only for the login."""

    host: str
    port: int
    user: str = ""
    password: str = ""
    database: str = ""
    target: str = ""
    """The path and query of the URL that the login comes from."""
    uses_tls: bool = False


class Settings(NamedTuple):
    """How a scenario starts a server."""

    command: Sequence[str]
    variables: Mapping[str, str]
    runs_entrypoint: bool
    """Whether an image sets the server up, and not a recipe or a command of the host."""


@dataclass(frozen=True, kw_only=True)
class Server:
    """A kind of store that the client's process reads over the simulated network."""

    name: str
    pattern: str
    """A regular expression that is searched in the schemes of URLs, and in the software of a system that is a store."""
    images: tuple[str, ...] = ()
    """The names of its images and programs. A system that runs one is read, unless it declares another role."""
    role_images: tuple[str, ...] = ()
    """Further such names, which also imply `role: store`. Roles decide fault plans, so a new name goes in `images`."""
    port: int
    library: str
    """The module that `read` gets as its first argument."""
    read: Callable[[Any, Login], Contents]
    example_url: str
    """For the advice if it cannot be read. `{address}` stands for the host and port."""
    logins: Callable[[Login, Settings], Iterator[Login]] | None = None
    """Takes the default address and the server's settings, and yields the logins to try."""
    logins_from_request: Callable[[Login, HttpRequest, Sequence[Mapping[str, str]]], Iterator[Login]] | None = None
    """Takes an address, a request to it and each system's variables. Yields nothing for other stores."""
    is_read_if_ignored: bool = False
    """Whether it is read despite `ignore: "*"`. Release 0.4.0 did that, and the traffic is part of a fingerprint."""


class DiskReader(ABC):
    """Reads one kind of store from the disks of one run, without changing the run."""

    reads_only_applications = False
    """Whether it leaves out the disks of models, and of systems that are stores."""

    def __init__(self, world: "World") -> None:
        self._world = world

    def facts(self) -> Set[str]:
        """Return what this run, if it is fault-free, shows about the way in which programs use the store."""
        return frozenset()

    @abstractmethod
    def read(self, node: "Node", facts: Set[str]) -> Contents:
        """`facts` are those of the fault-free runs. Raise Unreadable."""


class Unreadable(Exception):
    """The message names the store and the cause."""
