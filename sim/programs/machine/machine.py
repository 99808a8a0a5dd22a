"""The machine under a real program. It holds the ports and the TCP connections, which outlive the program.

When the program is killed, the machine closes its connections with FIN or RST. After a power cut, peers are not told.
"""

import errno
from collections.abc import Callable, Iterator
from copy import deepcopy
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, Any, Final

from sim.programs import cpu_affinity
from sim.programs.gateway.gateway import OWN_HANDLES, Gateway
from sim.programs.health import Health
from sim.programs.machine import icmp, name_server
from sim.programs.machine.addresses import (
    ANY_IPV6_ADDRESS,
    IPV6_LOOPBACK,
    LOOPBACK,
    NAME_SERVER,
    Address,
    Addresses,
    is_in_subnet,
    is_loopback,
)
from sim.programs.machine.metadata import Metadata
from sim.programs.machine.packets import Datagram, Rst, Segment, Syn, Unreachable, from_payload, to_payload
from sim.programs.machine.ports import Binding, Ports
from sim.programs.machine.sockets import Statistics
from sim.programs.machine.tcp import Connection, ConnectionKey
from sim.programs.machine.wire import Wire
from sim.world.message import Message
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.programs.supervised import Supervised
    from sim.world.node import Node

EPHEMERAL_PORTS: Final = range(32_768, 61_000)
INITIAL_UPTIME: Final = 1_000 * SECOND
"""A machine's uptime at the start of the simulation."""
BOOT_DURATION: Final = 10 * SECOND
"""A machine's uptime when its program starts again after a power cut."""


class Machine:
    """Executes a program's socket calls and turns incoming packets into events for the program.

    Both calls and events identify a socket by its handle. The program chooses positive handles, and this class chooses
    negative ones for incoming connections.
    """

    about_files: tuple[str, ...] = ("metadata",)
    """The attributes that belong to the disk's content."""

    def __init__(self, node: "Node") -> None:
        self.node = node
        self.world = node._world
        self.program: Supervised | None = None
        self.powered = True
        self.ready = False
        """Whether the program has ever been ready for requests. Those that depend on it start only then."""
        self.boot_time = -INITIAL_UPTIME
        """The time of the last boot on the node's monotonic clock, in ns."""
        self.metadata = Metadata()
        self.health = Health()
        self.lookup_faults: list[str] = []
        """The modes of the active `dns` faults."""
        self.timeouts: set[int] = set()
        """Those that its programs were seen to set, in ns."""
        self.contacts = 0
        """How often its programs have accepted a connection, or tried to connect or send to another host."""
        self.pid = 0
        """The id of the latest process."""
        programs = self.world.setting.programs
        self.addresses = Addresses(self.world.nodes, programs.aliases, chain(*programs.https.values()))
        self._addresses_used: dict[str, str] = {}
        """By node, where datagrams were last sent. A stub has two addresses, and answers from that one."""
        self.name_servers: tuple[Address, ...] = ((NAME_SERVER, name_server.PORT),)
        self.address = self.addresses.address_of(node.name)
        self._wire = Wire(node)
        self._send_packet = self._wire.send
        self._random = self.world.stream("node", node.name, "sockets")
        self._last_port = EPHEMERAL_PORTS[self._random.below(len(EPHEMERAL_PORTS))]
        self._last_incoming_handle = 0
        self._accepted: set[tuple[ConnectionKey, int]] = set()
        """The connections that were ever accepted. It stands in for TCP's initial sequence numbers, so it survives."""
        self.gateway = Gateway(self)
        self.busy_until_ns = 0
        """The world's time until which the program computes, as its system's `cost` says, and does nothing else."""
        self._reset_tables()
        self.world.before_fingerprint.append(lambda: self.program.end_line() if self.program else None)
        calls: tuple[Callable[..., Any], ...] = (
            self.bind, self.listen, self.accept, self.stop_listening, self.connect, self.send, self.send_urgent,
            self.on_data_read, self.set_timeouts, self.set_buffers, self.statistics, self.shutdown, self.close_socket,
            self.set_peer, self.want_errors, self.send_datagram, self.can_resolve, self.finds_names,
            self.lookup_order,
        )  # fmt: skip
        self.system_calls = {call.__name__: call for call in calls}
        """What a program in another process can call."""

    @property
    def strict_network(self) -> bool:
        """Whether the network is as unkind as a real one. Without that, earlier runs of `main:` repeat.

        The send buffer starts small, lookups can fail, a host without power can be unreachable, and IPv6 is apart from
        IPv4. All segments of one instant keep their order.
        """
        return self._wire.orders_segments

    @strict_network.setter
    def strict_network(self, is_strict: bool) -> None:
        self._wire.orders_segments = is_strict

    def _reset_tables(self) -> None:
        self._connections: dict[ConnectionKey, Connection] = {}  # by (peer node, peer port, local port)
        self._connections_per_port: dict[int, int] = {}
        """Local port -> count of its connections. This avoids scanning thousands of connections in TIME_WAIT."""
        self._connection_by_handle: dict[int, Connection] = {}
        self._handle_by_connection: dict[Connection, int] = {}
        self._reported_send_space: dict[int, int] = {}
        """Handle -> the number of bytes that the process believes to be free in the send buffer."""
        self._ports = {"tcp": Ports(), "udp": Ports()}
        self._local_hosts: dict[int, tuple[Message, str, str]] = {}
        """id of a packet to this node itself -> (packet, source, destination). Packets carry no addresses."""

    # Boot and crash.

    def boot(self, program: "Supervised") -> None:
        """Attach a new incarnation of the program, and power the machine on if it was off."""
        if not self.powered:
            self.boot_time = self.node.clock.elapsed() - BOOT_DURATION
        self.program = program
        self.powered = True

    def on_crash(self, mode: str) -> None:
        """Handle a crash. If `mode` is "keep", only the process is killed. Every other mode is a power cut."""
        program, self.program = self.program, None
        if program is not None:
            program.end_line()
            program.kill()
        if mode == "keep":
            if self.node.disk_if_created is not None:
                self.node.disk_if_created.confirm_all()  # every write that the process issued stays in the page cache
            self.close_all()
            return
        self.powered = False
        self.busy_until_ns = 0
        for connection in list(self._connections.values()):
            connection.discard()
        self.gateway.on_program_end()
        self._reset_tables()

    def close_all(self) -> None:
        self.busy_until_ns = 0
        self.gateway.on_program_end()
        for handle in [*self._ports["tcp"], *self._connection_by_handle, *self._ports["udp"]]:
            self.close_socket(handle)

    def end(self) -> None:
        """Kill the process and undo the CPU pinning, at the end of the run."""
        cpu_affinity.unpin()
        if self.program is not None:
            self.program.kill()

    def keep_busy(self, duration_ns: int) -> int:
        """Add work behind that which is under way, and return when it ends."""
        self.busy_until_ns = max(self.busy_until_ns, self.world.now) + duration_ns
        return self.busy_until_ns

    @property
    def is_busy(self) -> bool:
        return self.busy_until_ns > self.world.now

    def has_socket(self, handle: int) -> bool:
        return handle in self._connection_by_handle

    def latest_connection(self) -> list[Connection]:
        """Return the ends, this one first, of the open connection to another node that was written to last."""
        return max(self._open_ends(), key=lambda ends: max(end.written_ns for end in ends), default=[])

    def connection_with_id(self, connection_id: int) -> list[Connection]:
        """Return the ends of a connection, this one first. The last packet of its handshake may be on its way."""
        for own in self._connections.values():
            if own.connection_id == connection_id:
                peer, peer_port, port = own.key
                far = machine_of(self.world.nodes[peer])._connections.get((self.node.name, port, peer_port))
                return [own] if far is None else [own, far]
        return []

    def open_ports(self) -> list[int]:
        """Return the TCP ports on which a program accepts connections from other nodes."""
        bindings = self._ports["tcp"].values()
        return sorted({one.port for one in bindings if one.listening and not is_loopback(one.host)})

    def half_open(self) -> list[Connection]:
        """Return the connections with an unanswered request that their peer no longer knows."""
        return [own for own, *far in self._open_ends() if not far and own.awaits_reply]

    def _open_ends(self) -> Iterator[list[Connection]]:
        for own in self._connection_by_handle.values():
            peer, peer_port, port = own.key
            if peer != self.node.name and not own.handshaking:
                far = machine_of(self.world.nodes[peer])._connections.get((self.node.name, port, peer_port))
                yield [own] if far is None else [own, far]

    def snapshot_disk(self) -> Callable[["Machine"], None]:
        """Copy the disk. Returns a function that puts the copy into a machine whose program is not running."""
        disk = self.node.disk
        if self.program is not None:
            disk.collect_stores()
        restore_files, replacements = disk.volume.snapshot(), disk.replacements
        about_files = deepcopy({name: getattr(self, name) for name in self.about_files})

        def restore(machine: Machine) -> None:
            restore_files(machine.node.disk.volume)
            machine.node.disk.replacements = replacements
            vars(machine).update(about_files)

        return restore

    def clone(self, node: "Node") -> "Machine":
        """Return a machine for the second copy of a node. It has the same address and a copy of the disk."""
        clone = type(self)(node)
        clone._random = self._random  # the same numbers again would repeat the ids of old connections
        clone.lookup_faults = self.lookup_faults
        self.snapshot_disk()(clone)
        return clone

    # Incoming packets.

    def receive_packet(self, source: str, message: Message) -> None:
        """Handle a packet from the node `source`."""
        if isinstance(message, Segment):
            self._on_segment(source, message)
        elif isinstance(message, Datagram):
            source_host, host = self._hosts_of(source, message)
            sender = (source_host, message.source_port)
            if message.port == icmp.PORT:
                reply = to_payload(icmp.echo_reply(from_payload(message.data)))
                self._send_between(source, Datagram(message.source_port, icmp.PORT, reply), host, source_host)
            elif not self._deliver_datagram(from_payload(message.data), sender, host, message.port):
                self._send_between(source, Unreachable(message.source_port, message.port), host, source_host)
        elif isinstance(message, Unreachable):
            closed_host, host = self._hosts_of(source, message)
            closed = (closed_host, message.source_port)
            binding = self._find_receiver("udp", closed, host, message.port)
            if binding is not None and (binding.peer is not None or binding.wants_errors):
                self._notify_program(binding.handle, "port_unreachable", closed)

    def _hosts_of(self, source: str, message: Message) -> tuple[str, str]:
        """Return the source and the destination address of a packet that has arrived."""
        if source != self.node.name:
            return self._addresses_used.get(source) or self.addresses.address_of(source), self.address
        _, source_host, host = self._local_hosts.pop(id(message), (message, LOOPBACK, LOOPBACK))
        return source_host, host

    def _find_receiver(self, protocol: str, source: Address, host: str, port: int) -> Binding | None:
        find = partial(self._ports[protocol].receiver, source, port=port, listening=protocol == "tcp")
        binding = find(host)
        if binding is None and not self.strict_network:  # the address of the other family serves as well
            return find({LOOPBACK: IPV6_LOOPBACK, IPV6_LOOPBACK: LOOPBACK}.get(host, ANY_IPV6_ADDRESS))
        return binding

    def _deliver_datagram(self, data: bytes, source: Address, host: str, port: int) -> bool:
        """Returns whether a socket has the port."""
        binding = self._find_receiver("udp", source, host, port)
        if binding is not None:
            self._notify_program(binding.handle, "datagram", data, source, host)
        return binding is not None

    def _on_segment(self, source: str, segment: Segment) -> None:
        key = (source, segment.source_port, segment.port)
        connection = self._connections.get(key)
        hosts = self._hosts_of(source, segment) if isinstance(segment, Syn) else None
        if connection is not None and connection.connection_id == segment.stream:  # `stream` is a connection id
            is_old = connection.handshaking and (key, segment.stream) in self._accepted
            if is_old and not isinstance(segment, (Syn, Rst)):
                connection.abort()  # a copy of an old SYN has opened it, and this does not acknowledge the new SYN-ACK
            elif not self._overflows_backlog(connection, segment):
                connection.receive(segment)
        elif hosts is not None:
            if connection is not None:  # the peer has rebooted and reuses the port
                self.on_error(connection, errno.ECONNRESET)
                connection.discard()
            self._on_syn(key, segment.stream, *hosts)
        elif not isinstance(segment, Rst):
            self._send_packet(source, Rst(segment.source_port, segment.port, segment.stream))

    def _overflows_backlog(self, connection: Connection, segment: Segment) -> bool:
        """Whether the segment would complete a handshake while the accept queue is full. Linux drops it then."""
        if not connection.handshaking or connection in self._handle_by_connection or isinstance(segment, (Syn, Rst)):
            return False
        listener = self._listener_of(connection)
        return listener is not None and listener.is_full

    def _listener_of(self, connection: Connection) -> Binding | None:
        _, peer_port, port = connection.key
        return self._find_receiver("tcp", (connection.peer_host, peer_port), connection.local_host, port)

    def _on_syn(self, key: ConnectionKey, connection_id: int, peer_host: str, host: str) -> None:
        peer, peer_port, port = key
        listener = self._find_receiver("tcp", (peer_host, peer_port), host, port)
        if listener is None:
            self._send_packet(peer, Rst(peer_port, port, connection_id))
        elif not listener.is_full:  # like Linux, drop the SYN if the queue is full
            connection = Connection(key, connection_id, self.world, self._send_packet, self, sends_syn=False)
            self._add_connection(connection, host, peer_host, reuse_address=listener.reuse_address)

    # Callbacks of `tcp.ConnectionHandler`.

    def on_established(self, connection: Connection) -> None:
        handle = self._handle_by_connection.get(connection)
        if handle is not None:
            self._reported_send_space[handle] = connection.send_space
            self._notify_program(handle, "connected", connection.send_space)
            return
        listener = self._listener_of(connection)
        if listener is None:
            connection.abort()
            return
        self._accepted.add((connection.key, connection.connection_id))
        self._last_incoming_handle -= 1
        handle = self._last_incoming_handle
        listener.accept_queue.append(handle)
        self._attach(handle, connection)
        self.gateway.adopt(connection, handle)
        self._reported_send_space[handle] = connection.send_space
        _, peer_port, port = connection.key
        local, peer = (connection.local_host, port), (connection.peer_host, peer_port)
        self._notify_program(listener.handle, "accepted", handle, local, peer, connection.send_space)

    def on_data(self, connection: Connection, data: bytes) -> None:
        if (link := self.gateway.links.get(connection)) is not None:
            link.on_data(data)
        else:
            self._notify_program(self._handle_by_connection[connection], "data", data)

    def on_urgent(self, connection: Connection, byte: bytes) -> None:
        self._notify_program(self._handle_by_connection[connection], "urgent", byte)

    def on_eof(self, connection: Connection) -> None:
        if (link := self.gateway.links.get(connection)) is not None:
            link.on_eof()
        elif connection in self._handle_by_connection:
            self._notify_program(self._handle_by_connection[connection], "eof")

    def on_writable(self, connection: Connection) -> None:
        """Tell a program that considers the send buffer full of free space. Linux waits until a third is free."""
        handle = self._handle_by_connection.get(connection)
        if handle is None or self._reported_send_space[handle] > 0:
            return
        if connection.send_space > (connection.send_buffer_bytes // 3 if self.strict_network else 0):
            self._notify_program(handle, "writable", connection.send_space - self._reported_send_space[handle])
            self._reported_send_space[handle] = connection.send_space

    def on_error(self, connection: Connection, code: int) -> None:
        if connection in self._handle_by_connection:
            self._notify_program(self._handle_by_connection[connection], "error", code)

    def on_closed(self, connection: Connection) -> None:
        if self._connections.get(connection.key) is connection:
            del self._connections[connection.key]
            self._connections_per_port[connection.local_port] -= 1
        if (link := self.gateway.links.pop(connection, None)) is not None:
            link.on_closed()
        self._detach(connection)

    def is_unreachable(self, connection: Connection) -> bool:
        """An unused address always is. For a host without power, the seed decides whether a router hides that."""
        peer = self.world.nodes.get(connection.peer)
        if peer is None:
            return True
        is_off = peer.machine is not None and not peer.machine.powered
        return self.strict_network and is_off and self.world.stream("programs", "one subnet").below(2) == 0

    def _add_connection(self, connection: Connection, host: str, peer_host: str, *, reuse_address: bool) -> None:
        connection.local_host = host
        connection.peer_host = peer_host
        connection.reuse_address = reuse_address
        if self.strict_network and connection.peer != self.node.name:  # loopback has large segments and buffers
            connection.start_with_small_send_buffer()
        port = connection.local_port
        self._connections[connection.key] = connection
        self._connections_per_port[port] = self._connections_per_port.get(port, 0) + 1

    def _attach(self, handle: int, connection: Connection) -> None:
        self._connection_by_handle[handle] = connection
        self._handle_by_connection[connection] = handle

    def _detach(self, connection: Connection) -> None:
        handle = self._handle_by_connection.pop(connection, None)
        if handle is not None:
            del self._connection_by_handle[handle]
            self._reported_send_space.pop(handle, None)

    # Calls on any socket.

    def bind(
        self,
        handle: int,
        protocol: str,
        address: Address,
        reuse_address: bool,
        reuse_port: bool,
        only_ipv6: bool,
    ) -> int:
        """Bind to a port, or to an ephemeral one in place of 0. Returns the port or a negative errno."""
        ports = self._ports[protocol]
        host, port = address
        binding = Binding(handle, host, port or self._ephemeral_port(ports), reuse_address, reuse_port, only_ipv6)
        if not binding.port or ports.is_taken(binding) or (protocol == "tcp" and self._is_held_by_connection(binding)):
            return -errno.EADDRINUSE
        ports[handle] = binding
        return binding.port

    def _is_held_by_connection(self, wanted: Binding) -> bool:
        """A connection keeps its port until the end of TIME_WAIT."""
        if wanted.reuse_port or not self._connections_per_port.get(wanted.port):
            return False
        return any(
            other.local_port == wanted.port
            and wanted.covers(other.local_host)
            and not (wanted.reuse_address and other.reuse_address)
            for other in self._connections.values()
        )

    def _ephemeral_port(self, ports: Ports) -> int:
        """Return the next unused ephemeral port, or 0 if all are in use."""
        in_use = {binding.port for binding in ports.values()}
        for _ in EPHEMERAL_PORTS:
            self._last_port = self._last_port + 1 if self._last_port + 1 in EPHEMERAL_PORTS else EPHEMERAL_PORTS[0]
            if self._last_port not in in_use and not self._connections_per_port.get(self._last_port):
                return self._last_port
        return 0

    def close_socket(self, handle: int, abort: bool = False) -> None:
        """Close a socket. With `abort` the peer receives RST, as with a SO_LINGER of 0 s."""
        connection = self._connection_by_handle.get(handle)
        if connection is not None:
            self._detach(connection)
            if (link := self.gateway.links.get(connection)) is not None:
                link.close(abort=abort)
            elif abort:
                connection.abort()
            else:
                connection.close()
        self.stop_listening(handle)
        for ports in self._ports.values():
            ports.pop(handle, None)

    def can_resolve(self) -> bool:
        """Whether the name server would answer now."""
        is_reachable = not self.strict_network or name_server.is_reachable_from(self.node)
        return is_reachable and "timeout" not in self.lookup_faults

    def lookup_order(self, count: int) -> list[int]:
        """Return the order in which one lookup gives so many addresses."""
        is_shuffled = count > 1 and self.world.setting.programs.shuffles_lookups
        return list(self._random.shuffled(range(count)) if is_shuffled else range(count))

    def finds_names(self) -> bool:
        return "no-such-name" not in self.lookup_faults

    # Calls on TCP sockets.

    def listen(self, handle: int, backlog: int) -> int:
        """Return 0 or a negative errno."""
        binding = self._ports["tcp"][handle]
        if self._ports["tcp"].has_rival_listener(binding):
            return -errno.EADDRINUSE
        binding.listening = True
        binding.backlog = backlog
        return 0

    def accept(self, handle: int) -> None:
        self.contacts += 1
        self._ports["tcp"][handle].accept_queue.pop(0)

    def stop_listening(self, handle: int) -> None:
        """Stop accepting connections and reset those in the accept queue."""
        binding = self._ports["tcp"].get(handle)
        if binding is not None:
            binding.listening = False
            while binding.accept_queue:
                self.close_socket(binding.accept_queue.pop(0), abort=True)

    def connect(self, handle: int, source_host: str, peer: Address, reuse_address: bool) -> int:
        """Begin the handshake, and return the local port. The outcome is an event, even if it is known at once."""
        host, port = peer
        to = self.addresses.node_at(host, self.node.name)
        if to is None and not is_in_subnet(host):
            self._notify_program(handle, "error", errno.ENETUNREACH)
            return 0
        if self.strict_network and is_loopback(source_host) and to != self.node.name:
            self._notify_program(handle, "error", errno.EINVAL)
            return 0
        bound = self._ports["tcp"].get(handle)
        local_port = bound.port if bound else self._ephemeral_port(self._ports["tcp"])
        key = (to or host, port, local_port)
        if not local_port or key in self._connections:
            self._notify_program(handle, "error", errno.EADDRNOTAVAIL)
            return 0

        self._report_contact(to)

        def send_on_node(to: str, segment: Segment) -> None:
            if isinstance(segment, Syn):
                self._send_between(to, segment, source_host, host)
            else:
                self._send_packet(to, segment)

        send = _drop if to is None else send_on_node if to == self.node.name else self._send_packet
        connection = Connection(key, self._random.below(1 << 31), self.world, send, self, sends_syn=True)
        self._add_connection(connection, source_host, host, reuse_address=reuse_address)
        self._attach(handle, connection)
        return local_port

    def send(self, handle: int, data: bytes) -> None:
        connection = self._connection_by_handle.get(handle)
        if connection is not None:
            self._reported_send_space[handle] -= len(data)
            if (link := self.gateway.links.get(connection)) is not None:
                link.send(data)
            else:
                connection.write(data)
            self._report_contact(connection.peer)
            for observer in self.world.send_observers:
                observer(self.node.name, connection.peer, data)
            for write_observer in self.world.write_observers:
                write_observer(self.node.name, connection, data)
            if self._reported_send_space.get(handle, 0) <= 0:
                self.on_writable(connection)

    def send_urgent(self, handle: int, data: bytes) -> None:
        connection = self._connection_by_handle.get(handle)
        if connection is not None:
            self._reported_send_space[handle] -= len(data)
            connection.write_urgent(data)

    def on_data_read(self, handle: int, size: int) -> None:
        """Record that the program has read `size` bytes, which opens the receive window."""
        connection = self._connection_by_handle.get(handle)
        if connection is not None:
            connection.on_data_read(size)

    def set_timeouts(
        self, handle: int, user_timeout: int, keepalive: tuple[int, int, int] | None, syn_retries: int
    ) -> None:
        """Set TCP_USER_TIMEOUT, the keepalive (idle, interval, count) and TCP_SYNCNT. Times are in ns."""
        connection = self._connection_by_handle.get(handle)
        if connection is not None:
            connection.syn_retries = syn_retries
            connection.set_user_timeout(user_timeout)
            if keepalive is None:
                connection.stop_keepalive()
            else:
                connection.keep_alive(*keepalive)

    def set_buffers(self, handle: int, send_bytes: int | None, receive_bytes: int | None, small_segments: bool) -> int:
        """Set SO_SNDBUF and SO_RCVBUF. Returns the change of the free space in the send buffer.

        `small_segments` says that TCP_MAXSEG is set. Linux sizes the send buffer by the segments.
        """
        connection = self._connection_by_handle.get(handle)
        if connection is None:
            return 0
        if receive_bytes is not None:
            connection.resize_receive_buffer(receive_bytes)
        before = connection.send_buffer_bytes
        if send_bytes is not None:
            connection.resize_send_buffer(send_bytes)
        elif small_segments and self.strict_network:
            connection.start_with_small_send_buffer()
        change = connection.send_buffer_bytes - before
        if handle in self._reported_send_space:
            self._reported_send_space[handle] += change
            self.on_writable(connection)
        return change

    def statistics(self, handle: int) -> tuple[Any, ...]:
        """Return `Statistics` as a plain tuple, which can travel to another process."""
        connection = self._connection_by_handle.get(handle)
        return tuple(Statistics() if connection is None else connection.statistics())

    def shutdown(self, handle: int) -> None:
        connection = self._connection_by_handle.get(handle)
        if connection is not None:
            self.gateway.links.get(connection, connection).shutdown()

    # Calls on bound UDP sockets.

    def set_peer(self, handle: int, peer: Address | None) -> None:
        self._ports["udp"][handle].peer = peer

    def want_errors(self, handle: int, wanted: bool) -> None:
        self._ports["udp"][handle].wants_errors = wanted

    def send_datagram(self, source: Address, destination: Address, data: bytes) -> None:
        """A datagram to an address that nobody has is dropped."""
        host, port = destination
        source_host, source_port = source
        to = None if destination in self.name_servers else self.addresses.node_at(host, self.node.name)
        self._report_contact(to)
        if destination in self.name_servers:
            if self.can_resolve():
                answer = partial(self._answer_lookup, data, source, destination)
                self.world.at(self.world.now + name_server.REPLY_DELAY, answer)
        elif to is not None:
            self._addresses_used[to] = host
            self._send_between(to, Datagram(port, source_port, to_payload(data)), source_host, host)

    def _answer_lookup(self, query: bytes, asker: Address, server: Address) -> None:
        reply = name_server.answer(query, self.addresses if self.finds_names() else None, self.lookup_order)
        if reply is not None:
            self._deliver_datagram(reply, server, *asker)

    # Output to the program and to the network.

    def _report_contact(self, peer: str | None) -> None:
        self.contacts += peer != self.node.name
        if peer is not None and peer in self.world.nodes:
            for observer in self.world.contact_observers:
                observer(self.node.name, peer)

    def _notify_program(self, handle: int, event: str, *arguments: Any) -> None:
        if handle < OWN_HANDLES:
            self.gateway.on_own_event(handle, event, *arguments)
        elif self.program is not None:
            self.program.notify((handle, event, *arguments))

    def _send_between(self, to: str, message: Message, source_host: str, host: str) -> None:
        """Send a packet whose addresses the receiver needs. Between two nodes, they follow from the link."""
        if to == self.node.name:
            self._local_hosts[id(message)] = (message, source_host, host)
        self._send_packet(to, message)


def _drop(_: str, __: Segment) -> None:
    """Send to an address that nobody has."""


def machine_of(node: "Node") -> Machine:
    """Return the node's machine, creating it on first use."""
    if node.machine is None:
        node.machine = Machine(node)
    assert isinstance(node.machine, Machine)
    return node.machine
