"""Kafka's protocol. Of a message, only the topics and the outcome are read."""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from sim.wire.decoder import MALFORMED, Decoder, Fields, KnownNames, take_front
from sim.wire.message import Access, Reply, Request, as_text

_OPERATIONS: Final = {
    0: "Produce", 1: "Fetch", 2: "ListOffsets", 3: "Metadata", 8: "OffsetCommit", 9: "OffsetFetch",
    10: "FindCoordinator", 11: "JoinGroup", 12: "Heartbeat", 13: "LeaveGroup", 14: "SyncGroup", 15: "DescribeGroups",
    16: "ListGroups", 17: "SaslHandshake", 18: "ApiVersions", 19: "CreateTopics", 20: "DeleteTopics",
    21: "DeleteRecords", 22: "InitProducerId", 23: "OffsetForLeaderEpoch", 24: "AddPartitionsToTxn",
    25: "AddOffsetsToTxn", 26: "EndTxn", 27: "WriteTxnMarkers", 28: "TxnOffsetCommit", 32: "DescribeConfigs",
    33: "AlterConfigs", 36: "SaslAuthenticate", 37: "CreatePartitions", 42: "DeleteGroups", 43: "ElectLeaders",
    44: "IncrementalAlterConfigs", 45: "AlterPartitionReassignments", 52: "Vote", 53: "BeginQuorumEpoch",
    54: "EndQuorumEpoch", 55: "DescribeQuorum", 56: "AlterPartition", 58: "Envelope", 59: "FetchSnapshot",
    60: "DescribeCluster", 62: "BrokerRegistration", 63: "BrokerHeartbeat", 67: "AllocateProducerIds",
    68: "ConsumerGroupHeartbeat", 70: "ControllerRegistration", 71: "GetTelemetrySubscriptions",
    75: "DescribeTopicPartitions", 82: "UpdateRaftVoter",
}  # fmt: skip
"""By API key."""
_READS = re.compile(r"Fetch|List|Metadata|Offset(Fetch|For)|Find|\w*Heartbeat|Describe|Sasl|ApiVersions|Get")
_FLEXIBLE_FROM = {"Produce": 9, "Fetch": 12, "ListOffsets": 6, "Metadata": 9, "OffsetCommit": 8, "CreateTopics": 5}
"""The operations whose bodies are read, each with the first version that has compact fields and tags (KIP-482)."""
_TOPIC_IDS_FROM = {"Produce": 13, "Fetch": 13, "OffsetCommit": 10}
_OPENING = re.compile(rb"(?s)\0...\0(.)\0[\0-\x1f]....(?:\0([^\0])|\0\0|\xff\xff)")
_MESSAGE_BYTES_MAX = 1 << 28


class _Body(Fields):
    """The fields behind the fixed part of a header."""

    def __init__(self, data: bytes, operation: str, version: int, topics_by_id: KnownNames) -> None:
        super().__init__(data)
        self.version = version
        self._is_flexible = version >= _FLEXIBLE_FROM[operation]
        self._has_topic_ids = operation in _TOPIC_IDS_FROM and version >= _TOPIC_IDS_FROM[operation]
        self._topics_by_id = topics_by_id
        self._skip_tags()

    def skip(self, size: int, since: int = 0, until: int | None = None) -> None:
        """Skip fields that the versions from `since` to `until` have."""
        if self.version >= since and (until is None or self.version <= until):
            self.take(size)

    def length(self, size: int = 4) -> int:
        return max(0, self._varint() - 1 if self._is_flexible else self.signed(size))

    def string(self, since: int = 0) -> str:
        return as_text(self.take(self.length(2))) if self.version >= since else ""

    def topic(self) -> str:
        """Return "" for an id that no Metadata response has explained."""
        return self._topics_by_id.get(self.take(16), "") if self._has_topic_ids else self.string()

    def elements(self) -> Iterator[None]:
        """Yield once for each structure of an array. The caller reads its fields."""
        for _ in range(self.length()):
            yield
            self._skip_tags()

    def _skip_tags(self) -> None:
        for _ in range(self._varint() if self._is_flexible else 0):
            self._varint()
            self.take(self._varint())

    def _varint(self) -> int:
        byte = self.unsigned(1)
        return byte if byte < 0x80 else byte & 0x7F | self._varint() << 7


class Kafka(Decoder):
    """A request is named by its operation and its topics, as in `Produce orders`.

    A body of a future version may be unreadable. Its request then has only the name of the operation.
    """

    protocol = "Kafka"

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._asked: dict[int, tuple[str, int]] = {}  # by correlation id: the operation and its version
        self._fetched: list[str] = []

    @staticmethod
    def recognises(opening: bytes) -> bool:
        header = _OPENING.match(opening)
        if header is None or ord(header[1]) not in _OPERATIONS:
            return False
        if header[2] is None:  # without a client id, there is too little evidence for any other operation
            return _OPERATIONS[ord(header[1])] in ("ApiVersions", "Metadata")
        return re.match(rb"[ -~]{%d}" % ord(header[2]), opening[header.end() :]) is not None

    def requests(self, data: bytes) -> Iterator[Request]:
        for header in _messages(self._from_client, data):
            key = header.signed(2)
            version = header.signed(2)
            correlation_id = header.signed(4)
            header.take(max(0, header.signed(2)))  # the client id
            content = header.rest()
            operation = _OPERATIONS.get(key, f"Api{key}")
            writes = not _READS.match(operation)
            access = Access.WRITE if writes else Access.READ
            request = Request(operation, operation, access, commits=writes, stream=correlation_id)
            if operation in _FLEXIBLE_FROM:
                with suppress(*MALFORMED):
                    topics = self._topics(operation, request, _Body(content, operation, version, self._known_names))
                    request.name = f"{operation} {', '.join(sorted(set(topics) - {''}))}".rstrip()
            if operation != "SaslAuthenticate":
                request.text = f"{request.name} {as_text(content)}"
            if request.expects_reply:
                self._asked[correlation_id] = operation, version
            yield request

    def _topics(self, operation: str, request: Request, body: _Body) -> list[str]:
        match operation:
            case "Produce":
                body.string(since=3)  # the transactional id
                request.expects_reply = body.signed(2) != 0  # acks
                return list(_produced_topics(body))
            case "Fetch":  # within a fetch session, a request lists only what has changed
                self._fetched = list(_fetched_topics(body)) or self._fetched
                return self._fetched
            case "ListOffsets":
                body.skip(4)  # the replica
                body.skip(1, since=2)  # the isolation level
            case "OffsetCommit":
                body.string()  # the group
                body.skip(4, since=1)  # its generation
                body.string(since=1)  # the member
                body.string(since=7)  # its instance
                body.skip(8, since=2, until=4)  # the retention time
            case "Metadata":
                return []
        return [body.topic()] if body.length() else []

    def replies(self, data: bytes) -> Iterator[Reply]:
        for header in _messages(self._from_server, data):
            correlation_id = header.signed(4)
            operation, version = self._asked.pop(correlation_id)
            content = header.rest()
            outcome = "answer"
            error_code = 0
            if operation in _FLEXIBLE_FROM:
                with suppress(*MALFORMED):
                    body = _Body(content, operation, version, self._known_names)
                    if operation == "Metadata":
                        self._known_names.update(_topic_ids(body))
                    elif operation == "Produce":
                        outcome, error_code = "ok", _first_produce_error(body)
                    elif operation == "Fetch":
                        outcome, error_code = _fetch_outcome(body)
            if error_code:
                outcome = f"error {error_code}"
            yield Reply(outcome, f"{outcome} {as_text(content)}", is_success=not error_code, stream=correlation_id)


def _messages(buffer: bytearray, data: bytes) -> Iterator[Fields]:
    buffer += data
    while len(buffer) >= 4:
        size = int.from_bytes(buffer[:4])
        if size > _MESSAGE_BYTES_MAX:
            raise ValueError("the length is out of range")
        if len(buffer) < 4 + size:
            return
        yield Fields(take_front(buffer, 4 + size)[4:])


def _produced_topics(body: _Body) -> Iterator[str]:
    body.skip(4)  # the timeout
    for _ in body.elements():
        yield body.topic()
        for _ in body.elements():
            body.skip(4)  # the partition
            body.skip(body.length())  # its records


def _fetched_topics(body: _Body) -> Iterator[str]:
    body.skip(4, until=14)  # the replica
    body.skip(8)  # the longest wait, and the minimum size
    body.skip(4, since=3)  # the maximum size
    body.skip(1, since=4)  # the isolation level
    body.skip(8, since=7)  # the session
    for _ in body.elements():
        yield body.topic()
        for _ in body.elements():
            body.skip(16)  # the partition, the offset and the maximum size
            body.skip(8, since=5)  # the start of the log
            body.skip(4, since=9)  # the leader's epoch
            body.skip(4, since=12)  # the last fetched epoch


def _first_produce_error(body: _Body) -> int:
    body.length()
    body.topic()
    body.length()
    body.skip(4)  # the partition
    return body.signed(2)


def _fetch_outcome(body: _Body) -> tuple[str, int]:
    """Return whether the response has records, and otherwise its first error code."""
    body.skip(4, since=1)  # the throttle time
    error_code = body.signed(2) if body.version >= 7 else 0
    body.skip(4, since=7)  # the session
    for _ in body.elements():
        body.topic()
        for _ in body.elements():
            body.skip(4)  # the partition
            own_code = body.signed(2)
            error_code = error_code or own_code
            body.skip(8)  # the high watermark
            body.skip(8, since=4)  # the last stable offset
            body.skip(8, since=5)  # the start of the log
            for _ in body.elements() if body.version >= 4 else ():
                body.skip(16)  # an aborted transaction
            body.skip(4, since=11)  # the preferred replica
            if body.length():
                return "records", 0
    return "empty", error_code


def _topic_ids(body: _Body) -> Iterator[tuple[bytes, str]]:
    if body.version < 10:
        return
    body.skip(4)  # the throttle time
    for _ in body.elements():  # the brokers, each with its id, host, port and rack
        body.skip(4)
        body.string()
        body.skip(4)
        body.string()
    body.string()  # the cluster
    body.skip(4)  # its controller
    for _ in body.elements():
        body.skip(2)  # the error code
        name = body.string()
        yield body.take(16), name
        body.skip(1)  # whether it is internal
        for _ in body.elements():
            body.skip(14)  # the error code, the partition, its leader and the leader's epoch
            for _ in ("replicas", "in sync", "offline"):
                body.skip(4 * body.length())
        body.skip(4)  # the authorised operations
