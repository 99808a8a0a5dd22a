"""The gateway of one machine: its active faults, its links, and the processor on which costs are spent."""

from fnmatch import fnmatchcase
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sim.faults.http import ActiveHttpFault
from sim.programs.events import Intercepted
from sim.programs.gateway.link import Hold, Link
from sim.programs.machine.tcp import Connection
from sim.wire.http import HttpRequest
from sim.world.world import Cost

if TYPE_CHECKING:
    from sim.programs.gateway.copies import Copy
    from sim.programs.gateway.tls import Terminator
    from sim.programs.machine.machine import Machine

OWN_HANDLES: Final = -(1 << 40)
"""The gateway's own sockets have handles below this."""
_ADVICE = {"TLS": "; only that of `https` stubs can be decrypted, with `network.https: decrypted`"}


class _CallerEnd(NamedTuple):
    """Stands for the caller's end of a decrypted connection."""

    peer: str
    connection_id: int
    has_connected: bool = True


class Gateway:
    """Carries the connections that a server accepts from other nodes."""

    def __init__(self, machine: "Machine") -> None:
        self.machine, self.node, self.world = machine, machine.node, machine.world
        setting, system = self.world.setting.programs, "" if self.node.is_client else self.node.system
        self.cost = setting.costs.get(system, Cost())
        self.decrypts = setting.decrypts_https and system in setting.https
        self.keeps_records = system in setting.external_systems or self.decrypts
        self.faults: list[ActiveHttpFault] = []
        self.callers: set[str] = set()
        """The nodes that have sent it HTTP of any version, or TLS."""
        self.late_callers: set[str] = set()
        """Those whose first bytes did not show this, or came after the server's, as with most gRPC servers."""
        self.has_unrecorded_traffic = False
        self.links: dict[Connection, Link] = {}
        self.copies: dict[int, Copy] = {}  # by handle
        self._last_handle = OWN_HANDLES

    @cached_property
    def terminator(self) -> "Terminator | None":
        from sim.programs.gateway import tls  # it needs a library

        if not tls.is_available():
            note = "requests to `https` stubs stay encrypted, because this Python links OpenSSL statically"
            self.world.notes["decryption"] = note
            return None
        hosts = self.world.setting.programs.https[self.node.system]
        return tls.Terminator(hosts, self.world.stream("node", self.node.name, "gateway"))

    def adopt(self, connection: Connection, handle: int) -> None:
        """Health checks and other connections within the node do not pass the gateway."""
        if connection.peer != self.node.name and not self.node.is_client:
            self.links[connection] = Link(self, connection, handle)

    def on_program_end(self) -> None:
        for link in list(self.links.values()):
            link.drop_unfinished_work()
        copies, self.copies = self.copies, {}
        for copy in copies.values():
            copy.release_response()

    def notify_program(self, handle: int, event: str, *arguments: Any) -> None:
        if self.machine.has_socket(handle):
            self.machine._notify_program(handle, event, *arguments)

    def show_plain_text(self, connection: Connection, data: bytes, *, is_from_caller: bool) -> None:
        caller_end = _CallerEnd(self.node.name, connection.connection_id)
        for observer in self.world.plain_text_observers:
            if is_from_caller:
                observer(connection.peer, caller_end, data)
            else:
                observer(self.node.name, connection, data)

    # Faults.

    def report(self, active: ActiveHttpFault, caller: str, request: HttpRequest, words: str) -> None:
        active.count_action(self.node.name)
        self.world.record_event(self.node, Intercepted(active.id, caller, f"{request.method} {request.path}", words))

    def note_untouched(self, protocol: str) -> None:
        self.has_unrecorded_traffic = True
        self.note_free(protocol)
        if self.faults:
            self._note("`http` faults", protocol)
        if self.keeps_records:
            note = f"the records of requests lack the {protocol} traffic to {self.node.system}"
            self.world.notes[note] = note

    def note_other_protocol(self) -> None:
        self.has_unrecorded_traffic = True
        self.note_free("non-HTTP")

    def note_spared_http2(self) -> None:
        note = f"`http` faults did not touch the HTTP/2 or gRPC traffic to {self.node.system}"
        self.world.notes[note] = f"{note}; with `network.http2: decoded`, they all do"

    def note_free(self, protocol: str) -> None:
        if self.has_request_costs:
            self._note("`cost`", protocol)

    def _note(self, subject: str, protocol: str) -> None:
        note = f"{subject} did not touch the {protocol} traffic to {self.node.system}"
        self.world.notes[note] = note + _ADVICE.get(protocol, "")

    def send_copy(self, link: Link, request: HttpRequest, raw: bytes) -> None:
        """`raw` is all that a client would send on a new connection."""
        from sim.programs.gateway.copies import Copy  # it loads all decoders

        self._last_handle -= 1
        self.copies[self._last_handle] = copy = Copy(self, link, request, self._last_handle)
        copy.start(raw)

    def on_own_event(self, handle: int, event: str, *arguments: Any) -> None:
        """TCP is in the middle of handling a segment, so the copy acts afterwards."""

        def deliver() -> None:
            if handle in self.copies:
                self.copies[handle].on_event(event, *arguments)

        self.world.at(self.world.now, deliver)

    # Costs.

    @property
    def has_request_costs(self) -> bool:
        return bool(self.cost.request_ns or self.cost.chunk_ns)

    def charges_for(self, request: HttpRequest) -> bool:
        return self.has_request_costs and fnmatchcase(request.path, self.cost.path)

    def compute(self, link: Link, duration_ns: int) -> None:
        """Stop the program for so long, after all earlier work. The link's further output leaves only then."""
        if duration_ns:
            end_ns = self.machine.keep_busy(duration_ns)
            self.world.at(end_ns, partial(self._after_computing, link.hold(is_work=True)))

    def _after_computing(self, hold: Hold) -> None:
        hold.release()
        if self.machine.program is not None:
            self.machine.program._wake()
