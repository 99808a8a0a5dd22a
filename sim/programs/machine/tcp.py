"""One endpoint of a simulated TCP connection (RFC 9293, with the retransmission timer of RFC 6298).

Unacknowledged segments are retransmitted with exponential backoff until the connection times out. Sequence numbers
count segments, not bytes. There is flow control, but no congestion control and no Nagle delay.
"""

import errno
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final, Protocol

from sim.programs.machine.options import BUFFER_BYTES_MAX
from sim.programs.machine.packets import Ack, Data, Fin, Rst, Segment, Syn, SynAck, Urgent, from_payload, to_payload
from sim.programs.machine.sockets import Statistics
from sim.programs.machine.timer import EventQueue, TcpTimer
from sim.world.units import MS, SECOND

BUFFER_BYTES: Final = BUFFER_BYTES_MAX
"""The default size of the receive buffer, and the size to which the send buffer grows."""
SEND_BUFFER_BYTES_INITIAL: Final = 54 * 1_448
"""What Linux takes in the first write to a connection over Ethernet."""
MSS: Final = 1_448
RTO_INITIAL: Final = 1 * SECOND
RTO_MIN: Final = 200 * MS
RTO_MAX: Final = 120 * SECOND
RETRIES: Final = 15
SYN_RETRIES: Final = 6
ARP_TIMEOUT: Final = 3 * SECOND
"""How long Linux asks for a neighbour before it reports EHOSTUNREACH."""
ACK_DELAY: Final = 40 * MS
TIME_WAIT: Final = 60 * SECOND
"""The total time that a closed connection spends in FIN-WAIT-2 and TIME-WAIT."""

ConnectionKey = tuple[str, int, int]
"""(peer node, peer port, local port)"""


class ConnectionHandler(Protocol):
    """Receives the events of a connection."""

    def on_established(self, connection: "Connection") -> None:
        """The handshake is complete."""

    def on_data(self, connection: "Connection", data: bytes) -> None:
        """The next bytes have arrived, in order."""

    def on_urgent(self, connection: "Connection", byte: bytes) -> None:
        """The next byte is urgent."""

    def on_eof(self, connection: "Connection") -> None:
        """The peer's FIN has arrived."""

    def on_writable(self, connection: "Connection") -> None:
        """An acknowledgement has freed space in the send buffer."""

    def on_error(self, connection: "Connection", code: int) -> None:
        """The connection has failed with the errno `code`."""

    def on_closed(self, connection: "Connection") -> None:
        """The connection can be removed from the socket tables."""

    def is_unreachable(self, connection: "Connection") -> bool:
        """Whether the peer is a neighbour that does not answer ARP."""


class UrgentByte(bytes):
    """The payload of an `Urgent` segment."""


@dataclass(slots=True)
class SentSegment:
    """An unacknowledged segment. `data` is None for FIN."""

    number: int
    data: bytes | None
    rtt_start_ns: int | None
    """The time in ns from which the round trip is measured. A retransmission clears it (Karn's algorithm)."""


class Connection:
    """A TCP endpoint. `send(peer, segment)` transmits a segment."""

    def __init__(
        self,
        key: ConnectionKey,
        connection_id: int,
        events: EventQueue,
        send: Callable[[str, Segment], None],
        handler: ConnectionHandler,
        *,
        sends_syn: bool,
    ) -> None:
        self.key = key
        self.peer, self._peer_port, self.local_port = key
        self.connection_id = connection_id
        self.handshaking = True
        self.closed_by_process = False
        self.fin_received = False
        self.user_timeout = 0
        """TCP_USER_TIMEOUT: for how many ns the peer may be silent, or keep its window shut. 0 means no limit."""
        self.silenced = 0
        """The number of faults that make it ignore all segments."""
        self.written_ns = -1
        self._wrote_last = False
        self.syn_retries = SYN_RETRIES
        self.local_host = self.peer_host = ""
        self._opened_at = self._idle_since = events.now
        self._stalled_at: int | None = None
        """When the first retransmission or window probe since the last progress was sent."""
        self._send_buffer_grows = self._send_buffer_was_full = self._owes_handshake_ack = False
        self._bytes_before_urgent: int | None = None
        self._keepalive: tuple[int, int, int] | None = None
        self._keepalive_probes_sent = 0
        self._keepalive_timer = TcpTimer(events, self._on_keepalive_timer)
        self.reuse_address = False
        self.unread_bytes = 0
        self.send_buffer_bytes = self._receive_buffer_bytes = BUFFER_BYTES
        self._sends_syn = sends_syn
        self._events = events
        self._send = send
        self._handler = handler
        self._unsent = bytearray()
        self._retransmit_queue: deque[SentSegment] = deque()
        self._bytes_in_flight = 0
        self._send_next = self._acked = 0
        self._fin_pending = self._fin_sent = self._closed_first = self._discarded = self._in_time_wait = False
        self._peer_window = self._advertised_window = BUFFER_BYTES
        self._receive_next = self._acks_owed = 0
        self._out_of_order: dict[int, bytes | None] = {}
        self._rto_timer = TcpTimer(events, self._on_rto)
        self._ack_timer = TcpTimer(events, self._send_ack)
        self._retries = 0
        self._rto = RTO_INITIAL
        self._srtt = self._rttvar = 0
        self._rto_timer.set(self._rto)
        self._send_syn()

    def _send_syn(self) -> None:
        kind = Syn if self._sends_syn else SynAck
        self._send(self.peer, kind(self._peer_port, self.local_port, self.connection_id))

    def _establish(self) -> None:
        if self.handshaking:
            self.handshaking = False
            self._retries = 0
            self._rto = RTO_INITIAL
            self._rto_timer.stop()
            self._handler.on_established(self)

    # Calls from the process.

    @property
    def send_space(self) -> int:
        """Free bytes in the send buffer."""
        return self.send_buffer_bytes - len(self._unsent) - self._bytes_in_flight

    def start_with_small_send_buffer(self) -> None:
        """As on Linux, the buffer then grows with what the peer acknowledges, while the program keeps it full."""
        self.send_buffer_bytes = SEND_BUFFER_BYTES_INITIAL
        self._send_buffer_grows = True

    def resize_send_buffer(self, size: int) -> None:
        """Apply SO_SNDBUF."""
        self.send_buffer_bytes = size
        self._send_buffer_grows = False

    @property
    def has_connected(self) -> bool:
        return self._sends_syn

    @property
    def awaits_reply(self) -> bool:
        """Whether this end has connected and written, and has since got only acknowledgements. It resends nothing."""
        is_quiet = not (self._retransmit_queue or self._unsent or self.fin_received or self._discarded)
        return self._sends_syn and self._wrote_last and is_quiet

    def statistics(self) -> Statistics:
        in_flight = len(self._retransmit_queue)
        return Statistics(
            len(self._unsent), self._bytes_in_flight, in_flight, self._fin_sent and not in_flight, self._retries,
            self._rto, self._srtt, self._rttvar,
        )  # fmt: skip

    def resize_receive_buffer(self, size: int) -> None:
        """Apply SO_RCVBUF, and tell the peer the new window."""
        if size != self._receive_buffer_bytes:
            self._receive_buffer_bytes = size
            if not self.handshaking:
                self._send_ack()

    @property
    def _window(self) -> int:
        return self._receive_buffer_bytes - self.unread_bytes

    def write(self, data: bytes) -> None:
        self.written_ns, self._wrote_last = self._events.now, True
        fits = 0 < len(data) <= MSS and self._bytes_in_flight + len(data) <= self._peer_window
        if fits and not (self._unsent or self.handshaking or self._discarded):  # the usual case needs no buffering
            self._bytes_in_flight += len(data)
            self._send_new(data)
        else:
            self._unsent += data
            self._send_buffer_was_full |= self.send_space <= 0
            self._flush()

    def write_urgent(self, data: bytes) -> None:
        """Send data whose last byte is urgent. An earlier one that still waits in the buffer becomes ordinary."""
        self._unsent += data
        self._bytes_before_urgent = len(self._unsent) - 1
        self._flush()

    def shutdown(self) -> None:
        """Send FIN after the buffered data."""
        if not self._fin_pending:
            self._fin_pending = True
            self._closed_first = not self.fin_received
            self._flush()

    def set_user_timeout(self, ns: int) -> None:
        self.user_timeout = ns
        deadline, limit = self._rto_timer.deadline, self._user_deadline()
        if deadline is not None and limit is not None and limit < deadline:
            self._restart_rto_timer()

    def keep_alive(self, idle: int, interval: int, count: int) -> None:
        """After `idle` ns without traffic, send up to `count` probes, `interval` ns apart."""
        self._keepalive = (idle, interval, count)
        self._keepalive_probes_sent = 0
        self._idle_since = self._events.now
        self._keepalive_timer.set(idle)

    def stop_keepalive(self) -> None:
        self._keepalive = None
        self._keepalive_timer.stop()

    def _on_keepalive_timer(self) -> None:
        assert self._keepalive is not None
        _, interval, count = self._keepalive
        if self.user_timeout:  # it replaces the count of probes: tcp(7)
            gives_up = self._keepalive_probes_sent > 0 and self._events.now - self._idle_since >= self.user_timeout
        else:
            gives_up = self._keepalive_probes_sent >= count
        if self._retransmit_queue or self._unsent or self.handshaking:
            self._keepalive_probes_sent = 0  # retransmissions already test the peer
        elif gives_up:
            self._fail(errno.ETIMEDOUT)
            return
        else:
            self._keepalive_probes_sent += 1
            self._transmit(self._send_next, b"")  # keepalive probe
        self._keepalive_timer.set(interval)

    def on_data_read(self, size: int) -> None:
        """Record that the process has read `size` bytes. If that reopens the receive window, tell the peer."""
        self.unread_bytes -= size
        if self._advertised_window < MSS and self._window >= max(self._receive_buffer_bytes // 4, MSS):
            self._send_ack()

    def close(self) -> None:
        """Close gracefully, or send RST if received data is unread or the handshake is incomplete."""
        self.closed_by_process = True
        if self.unread_bytes or self.handshaking:
            self.abort()
        else:
            self.shutdown()
            self._finish_close()

    def abort(self) -> None:
        if self._owes_handshake_ack:  # else the peer would never accept what the program has seen connected
            self._owes_handshake_ack = False
            self._send_ack()
        self._send(self.peer, Rst(self._peer_port, self.local_port, self.connection_id))
        self.discard()

    def reset(self) -> None:
        """End it for both programs, as a firewall does."""
        self._send(self.peer, Rst(self._peer_port, self.local_port, self.connection_id))
        self._receive_reset()

    def discard(self) -> None:
        """Discard the connection without sending anything."""
        if not self._discarded:
            self._discarded = True
            self._rto_timer.stop()
            self._ack_timer.stop()
            self._keepalive_timer.stop()
            self._handler.on_closed(self)

    # Receiving.

    def receive(self, segment: Segment) -> None:
        if self.silenced:
            return
        if self._keepalive is not None:
            self.keep_alive(*self._keepalive)
        if isinstance(segment, (Data, Ack, Fin)):
            self._receive_established(segment)
        elif isinstance(segment, Rst):
            self._receive_reset()
        elif isinstance(segment, Syn):
            if self.handshaking and not self._sends_syn:
                self._send_syn()
        elif isinstance(segment, SynAck):
            self._owes_handshake_ack = True
            self._establish()  # the program may run now
            if self._owes_handshake_ack:
                self._send_ack()
            self._owes_handshake_ack = False
            self._flush()

    def _receive_reset(self) -> None:
        if self.handshaking:
            self._fail(errno.ECONNREFUSED)
        elif not self.fin_received:
            self._fail(errno.ECONNRESET)
        elif self._fin_sent and not self._bytes_in_flight:  # both have closed, and it answers a late acknowledgement
            self.discard()
        else:
            self._fail(errno.EPIPE)

    def _receive_established(self, segment: Data | Ack | Fin) -> None:
        if self.handshaking:
            self._establish()
        if not isinstance(segment, Fin) and segment.acked >= self._acked:
            self._peer_window = segment.window
        self._process_ack(segment.acked)
        if isinstance(segment, Data):
            data = from_payload(segment.data)
            self._reassemble(segment.number, UrgentByte(data) if type(segment) is Urgent else data)
        elif isinstance(segment, Fin):
            self._reassemble(segment.number, None)
        if self._unsent or self._fin_pending:
            self._flush()

    def _reassemble(self, number: int, data: bytes | None) -> None:
        """Deliver segments in order. `data` is None for a FIN, and empty for a probe.

        Probes, duplicates and out-of-order segments are acknowledged at once.
        """
        if data == b"" or number != self._receive_next:
            if number > self._receive_next and data != b"":
                self._out_of_order[number] = data
            self._send_ack()
            return
        self._out_of_order[number] = data
        while not self._discarded and self._receive_next in self._out_of_order:
            self._deliver(self._out_of_order.pop(self._receive_next))
        if self._discarded:
            return
        if self.fin_received or self._acks_owed > 1:
            self._send_ack()
        elif self._acks_owed and self._ack_timer.deadline is None:
            self._ack_timer.set(ACK_DELAY)
        self._finish_close()

    def _deliver(self, data: bytes | None) -> None:
        self._receive_next += 1
        self._acks_owed += 1
        if data is None:
            self.fin_received = True
            self._handler.on_eof(self)
        elif self.closed_by_process:  # data for a closed socket is answered with RST
            self.abort()
        else:
            self.unread_bytes += len(data)
            self._wrote_last = False
            if type(data) is UrgentByte:
                self._handler.on_urgent(self, bytes(data))
            else:
                self._handler.on_data(self, data)

    def _process_ack(self, acked: int) -> None:
        """Process a cumulative acknowledgement of all segments below `acked`."""
        if not self._retransmit_queue:
            self._retries = 0  # the peer is alive, although its window may be zero
        if acked <= self._acked:
            return
        self._acked = acked
        self._stalled_at = None
        acked_bytes = 0
        recovering = self._retries > 0
        while self._retransmit_queue and self._retransmit_queue[0].number < acked:
            sent = self._retransmit_queue.popleft()
            acked_bytes += len(sent.data or b"")
            if sent.rtt_start_ns is not None:
                self._update_rtt(self._events.now - sent.rtt_start_ns)
        self._bytes_in_flight -= acked_bytes
        if self._send_buffer_was_full and self._send_buffer_grows:
            self.send_buffer_bytes = min(self.send_buffer_bytes + acked_bytes, BUFFER_BYTES)
            self._send_buffer_was_full = self._bytes_in_flight > 0
        self._retries = 0
        if self._srtt:
            self._rto = min(max(self._srtt + 4 * self._rttvar, RTO_MIN), RTO_MAX)
        if self._retransmit_queue:
            self._restart_rto_timer()
            if recovering:  # the segments after a lost one were probably lost too
                self._retransmit(len(self._retransmit_queue))
        else:
            self._rto_timer.stop()
        if acked_bytes:
            self._handler.on_writable(self)
        self._finish_close()

    def _update_rtt(self, sample: int) -> None:
        if self._srtt:
            self._rttvar += (abs(sample - self._srtt) - self._rttvar) // 4
            self._srtt += (sample - self._srtt) // 8
        else:
            self._srtt = max(sample, 1)
            self._rttvar = sample // 2

    # Sending.

    def _flush(self) -> None:
        """Send as much buffered data as the peer's window allows, then a pending FIN."""
        if self.handshaking or self._discarded:
            return
        while self._unsent and self._bytes_in_flight < self._peer_window:
            data = self._take_unsent(min(MSS, self._peer_window - self._bytes_in_flight))
            self._bytes_in_flight += len(data)
            self._send_new(data)
        if self._fin_pending and not self._fin_sent and not self._unsent:
            self._fin_sent = True
            self._send_new(data=None)
        if self._unsent and self._rto_timer.deadline is None:
            self._restart_rto_timer()  # zero window: start the persist timer

    def _take_unsent(self, size: int) -> bytes:
        """Take the payload of the next segment. An urgent byte travels alone."""
        before = self._bytes_before_urgent
        if before is None:
            data = bytes(self._unsent[:size])
        elif before:
            data = bytes(self._unsent[: min(size, before)])
            self._bytes_before_urgent = before - len(data)
        else:
            data = UrgentByte(self._unsent[:1])
            self._bytes_before_urgent = None
        del self._unsent[: len(data)]
        return data

    def _send_new(self, data: bytes | None) -> None:
        number, now = self._send_next, self._events.now
        self._send_next += 1
        if not self._retransmit_queue:  # the window has opened
            self._stalled_at = None
        self._retransmit_queue.append(SentSegment(number, data, rtt_start_ns=now))
        self._transmit(number, data)
        if self._rto_timer.deadline is None:
            self._restart_rto_timer()

    def _transmit(self, number: int, data: bytes | None) -> None:
        """Send a segment with a piggybacked acknowledgement."""
        self._acks_owed = 0
        self._ack_timer.stop()
        header = (self._peer_port, self.local_port, self.connection_id, number, self._receive_next)
        if data is None:
            self._send(self.peer, Fin(*header))
        else:
            self._advertised_window = self._window
            kind = Urgent if type(data) is UrgentByte else Data
            self._send(self.peer, kind(*header, self._advertised_window, to_payload(data)))

    def _send_ack(self) -> None:
        self._acks_owed = 0
        self._ack_timer.stop()
        self._advertised_window = self._window
        self._send(
            self.peer,
            Ack(self._peer_port, self.local_port, self.connection_id, self._receive_next, self._advertised_window),
        )

    # Timeouts, after net/ipv4/tcp_timer.c.

    def _user_deadline(self) -> int | None:
        """Return when TCP_USER_TIMEOUT ends the wait for the handshake, an acknowledgement or an open window.

        The last two count from the first timeout, as `retrans_stamp` does. So a peer that is only slow never meets it.
        """
        if not self.user_timeout:
            return None
        if self.handshaking:
            return self._opened_at + self.user_timeout
        if self._stalled_at is None:
            return None
        lateness = 0 if self._srtt else RTO_INITIAL - RTO_MIN  # Linux has measured the handshake, and times out sooner
        return self._stalled_at + max(self.user_timeout - lateness, min(self.user_timeout, RTO_MIN))

    def _restart_rto_timer(self) -> None:
        limit = self._user_deadline() if self.user_timeout else None
        self._rto_timer.set(self._rto if limit is None else max(min(self._rto, limit - self._events.now), 1))

    def _has_timed_out(self) -> bool:
        """TCP_USER_TIMEOUT replaces the count of retransmissions, but not that of SYNs."""
        limit = self._user_deadline()
        if limit is not None and self._events.now >= limit:
            return True
        return self._retries > self.syn_retries if self.handshaking else limit is None and self._retries > RETRIES

    def _on_rto(self) -> None:
        now = self._events.now
        self._retries += 1
        is_connecting = self.handshaking and self._sends_syn
        if is_connecting and now - self._opened_at >= ARP_TIMEOUT and self._handler.is_unreachable(self):
            self._fail(errno.EHOSTUNREACH)
            return
        if not self.handshaking and self._stalled_at is None:
            self._stalled_at = now
        if self._has_timed_out():
            self._fail(errno.ETIMEDOUT)
            return
        self._rto = min(self._rto * 2, RTO_MAX)
        self._restart_rto_timer()
        if self.handshaking:
            self._send_syn()
        elif self._retransmit_queue:
            self._retransmit(count=1)
        else:
            self._transmit(self._send_next, b"")  # zero-window probe

    def _retransmit(self, count: int) -> None:
        for index in range(count):
            sent = self._retransmit_queue[index]
            sent.rtt_start_ns = None
            self._transmit(sent.number, sent.data)

    # Closing.

    def _fail(self, code: int) -> None:
        self._handler.on_error(self, code)
        self.discard()

    def _finish_close(self) -> None:
        """Once the socket is closed and its FIN is acknowledged, discard the connection now or after TIME_WAIT."""
        if not self.closed_by_process or not self._fin_sent or self._retransmit_queue or self._discarded:
            return
        if self.fin_received and not self._closed_first:
            self.discard()
        elif not self._in_time_wait:
            self._in_time_wait = True
            self._events.at(self._events.now + TIME_WAIT, self.discard)
