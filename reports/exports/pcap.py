"""Writes the TCP and UDP packets of real programs as a capture file for Wireshark.

Each packet has the time at which it was sent. A lost one is there too, with a TTL of 1.
"""

import struct
from collections.abc import Iterator
from socket import IPPROTO_TCP, IPPROTO_UDP, inet_aton
from types import SimpleNamespace

from reports.page.recording import Recording
from sim.explore.traces.records import TraceRecord
from sim.explore.traffic.connections import Segment, segments_of
from sim.world import trace as codes
from sim.world.units import SECOND

_NANOSECOND_MAGIC, _LINKTYPE_RAW, _SNAPSHOT_BYTES = 0xA1B23C4D, 101, 1 << 18
_FLAGS = {"Syn": 0x02, "SynAck": 0x12, "Ack": 0x10, "Data": 0x18, "Urgent": 0x38, "Fin": 0x11, "Rst": 0x04}
FILE_HEADER = struct.pack("<IHHiIII", _NANOSECOND_MAGIC, 2, 4, 0, 0, _SNAPSHOT_BYTES, _LINKTYPE_RAW)
_WINDOW_SHIFT = 7
_PAYLOAD_BYTES_MAX = 0xFFFF - 40
_CHECKSUM_AT = {IPPROTO_TCP: 16, IPPROTO_UDP: 6}


def pcap(recording: Recording) -> bytes:
    packets = sorted((*_tcp(segments_of(recording.records)), *_udp(recording)), key=lambda one: one[0].sent_ns)
    from sim.programs.machine.addresses import Addresses

    names = {**recording.systems, **dict.fromkeys(recording.nodes)}  # in the order in which the nodes were added
    addresses = Addresses(dict.fromkeys(names, SimpleNamespace(system="", is_client=False)))
    parts = [FILE_HEADER]
    for record, protocol, body in packets:
        route = inet_aton(addresses.address_of(record.source)) + inet_aton(addresses.address_of(record.target))
        size, ttl = 20 + len(body), 1 if record.code == codes.LOST else 64
        parts += (
            struct.pack("<IIII", *divmod(record.sent_ns, SECOND), size, size),
            _with_checksum(struct.pack("!BBHHHBBH", 0x45, 0, size, 0, 0x4000, ttl, protocol, 0) + route, 10),
            _with_checksum(body, _CHECKSUM_AT[protocol], route + struct.pack("!HH", protocol, len(body))),
        )
    return b"".join(parts)


def _with_checksum(data: bytes, at: int, pseudo_header: bytes = b"") -> bytes:
    """A sum of words in one's complement is a remainder modulo 0xFFFF."""
    checksum = -int.from_bytes(pseudo_header + data + bytes(len(data) % 2)) % 0xFFFF
    return data[:at] + checksum.to_bytes(2) + data[at + 2 :]


def _tcp(segments: list[Segment]) -> Iterator[tuple[TraceRecord, int, bytes]]:
    """The simulated TCP numbers its segments, and the real one its bytes."""
    offsets: dict[tuple[int, tuple[str, int], int], int] = {}
    for one in sorted(segments, key=lambda one: one.number):
        if one.is_numbered:
            start = offsets.get((one.stream, one.sender, one.number), 0)
            offsets[one.stream, one.sender, one.number + 1] = start + (len(one.data) or 1)
    sent: dict[tuple[int, tuple[str, int]], int] = {}
    for one in sorted(segments, key=lambda one: (one.record.sent_ns, one.number)):
        side, flags, is_syn = (one.stream, one.sender), _FLAGS[one.kind], one.kind.startswith("Syn")
        offset = -1 if is_syn else offsets.get((*side, one.number), 0) if one.is_numbered else sent.get(side, 0)
        if one.is_numbered:
            sent[side] = max(sent.get(side, 0), offsets[*side, one.number + 1])
        elif one.kind == "Data":
            offset -= 1  # as a keepalive probe has it
        acked = (
            one.stream + offsets.get((one.stream, (one.record.target, one.port), one.acked), 0) if flags & 0x10 else 0
        )
        options = bytes((1, 3, 3, _WINDOW_SHIFT)) if is_syn else b""
        window = min(max(one.window, 0) >> (0 if is_syn else _WINDOW_SHIFT), 0xFFFF)
        for at in range(0, len(one.data) or 1, _PAYLOAD_BYTES_MAX):
            header = struct.pack(
                "!HHIIBBHHH", one.source_port, one.port, (one.stream + offset + at) % 2**32, acked % 2**32,
                (20 + len(options)) << 2, flags, window, 0, one.kind == "Urgent",
            )  # fmt: skip
            yield one.record, IPPROTO_TCP, header + options + one.data[at : at + _PAYLOAD_BYTES_MAX]


def _udp(recording: Recording) -> Iterator[tuple[TraceRecord, int, bytes]]:
    for record in recording.records:
        match record.payload:
            case ["Datagram", int(port), int(source_port), str(data) | bytes(data)] if record.code != codes.EMIT:
                payload = (data.encode() if isinstance(data, str) else data)[: 0xFFFF - 28]
                yield record, IPPROTO_UDP, struct.pack("!HHHH", source_port, port, 8 + len(payload), 0) + payload
