"""MongoDB's wire protocol: OP_MSG, the OP_QUERY of the handshake, and compression with zlib."""

import json
import re
import struct
import zlib
from collections.abc import Iterator
from typing import Any, NamedTuple

from sim.wire.decoder import Decoder, Fields, take_front
from sim.wire.message import Access, Reply, Request, as_text

_Document = dict[str, Any]

_OP_REPLY, _OP_QUERY, _OP_COMPRESSED, _OP_MSG = 1, 2004, 2012, 2013
_CHECKSUM_PRESENT, _MORE_TO_COME = 1, 2
_NO_COMPRESSOR, _ZLIB = 0, 2
_HEADER_BYTES = 16
_MESSAGE_BYTES_MAX = 48_000_000
_OPENING = re.compile(rb"(?s)...\0....\0\0\0\0[\xd4\xdd]\x07\0\0")
_READS = re.compile(
    r"""(?ix) find | getMore | aggregate | count | distinct | explain | list\w+ | \w+(Stats|Status) | hello | isMaster
    | ping | buildInfo | getParameter | sasl\w+ | authenticate | killCursors | endSessions | abortTransaction
    | replSet(Heartbeat|UpdatePosition|GetConfig)"""
)
_HAS_CREDENTIALS = re.compile(r"(?i)hello|isMaster|sasl\w+|authenticate|(create|update)User")
_BOOKKEEPING = ("$db", "$clusterTime", "$readPreference", "lsid", "operationTime", "opTime", "electionId", "payload")


class _Message(NamedTuple):
    id: int
    response_to: int
    more_to_come: bool
    document: _Document


class MongoDb(Decoder):
    """A request is named by its command and its collection, as in `insert shop.orders`."""

    protocol = "MongoDB"

    @staticmethod
    def recognises(opening: bytes) -> bool:
        return _OPENING.match(opening) is not None

    def requests(self, data: bytes) -> Iterator[Request]:
        for message in _messages(self._from_client, data):
            document = message.document
            (command, subject), *_ = document.items()
            collection = document.get("collection") if command == "getMore" else subject
            name = f"{command} {document.get('$db', 'admin')}.{collection}" if isinstance(collection, str) else command
            text = name if _HAS_CREDENTIALS.fullmatch(command) else f"{name} {_text_of(document, command)}"
            writes = not _READS.fullmatch(command) or _has_output_stage(document)
            in_transaction = document.get("autocommit") is False
            yield Request(
                name,
                text,
                Access.WRITE if writes else Access.READ,
                commits=command == "commitTransaction" or (writes and not in_transaction),
                idempotency_key=f"{document.get('lsid')} {document['txnNumber']}" if "txnNumber" in document else "",
                expects_reply=not message.more_to_come,
                stream=message.id,
            )

    def replies(self, data: bytes) -> Iterator[Reply]:
        for message in _messages(self._from_server, data):
            document = message.document
            is_success = bool(document.get("ok")) and not {"writeErrors", "writeConcernError"} & document.keys()
            outcome = _outcome_of(document) if is_success else f"error {document.get('codeName', 'in a write')}"
            yield Reply(outcome, _text_of(document), is_success=is_success, stream=message.response_to)


def _has_output_stage(command: _Document) -> bool:
    stages = command.get("pipeline")
    last = stages[-1] if isinstance(stages, list) and stages else None
    return isinstance(last, dict) and ("$out" in last or "$merge" in last)


def _outcome_of(reply: _Document) -> str:
    """Tell whether the command has found or changed any document."""
    cursor = reply.get("cursor")
    results = cursor if isinstance(cursor, dict) else reply
    for key in ("firstBatch", "nextBatch", "n", "value"):
        if key in results:
            return "ok N" if results[key] else "ok 0"
    return "ok"


def _text_of(document: _Document, *left_out: str) -> str:
    shown = {key: value for key, value in document.items() if key not in (*_BOOKKEEPING, *left_out)}
    return json.dumps(shown, ensure_ascii=False)


def _messages(buffer: bytearray, data: bytes) -> Iterator[_Message]:
    buffer += data
    while len(buffer) >= _HEADER_BYTES:
        size, message_id, response_to, operation = struct.unpack_from("<4i", buffer)
        if not _HEADER_BYTES <= size <= _MESSAGE_BYTES_MAX:
            raise ValueError("the length is out of range")
        if len(buffer) < size:
            return
        fields = Fields(take_front(buffer, size)[_HEADER_BYTES:], "little")
        if operation == _OP_COMPRESSED:
            operation = fields.signed(4)
            fields = _decompressed(fields)
        flags = fields.unsigned(4)
        more_to_come = operation == _OP_MSG and bool(flags & _MORE_TO_COME)
        yield _Message(message_id, response_to, more_to_come, _body(operation, flags, fields))


def _decompressed(fields: Fields) -> Fields:
    fields.take(4)  # the original size
    compressor = fields.unsigned(1)
    if compressor == _NO_COMPRESSOR:
        return fields
    if compressor != _ZLIB:
        raise ValueError("Snappy and Zstandard are not in the standard library")
    try:
        return Fields(zlib.decompressobj().decompress(fields.rest(), _MESSAGE_BYTES_MAX), "little")
    except zlib.error as error:
        raise ValueError(error) from None


def _body(operation: int, flags: int, fields: Fields) -> _Document:
    if operation == _OP_QUERY:
        fields.c_bytes()  # the collection `$cmd`
        fields.take(8)  # how many documents to skip and to return
        return _document(fields)
    if operation == _OP_REPLY:
        fields.take(16)  # the cursor, its position and the number of documents
        return _document(fields)
    if operation != _OP_MSG:
        raise ValueError("an operation that MongoDB 5.1 has removed")
    body: _Document = {}
    sequences: _Document = {}
    while fields.remaining > (4 if flags & _CHECKSUM_PRESENT else 0):
        if fields.unsigned(1) == 0:
            body = _document(fields)
            continue
        section = _sized(fields)
        documents = sequences.setdefault(section.c_string(), [])
        while section.remaining:
            documents.append(_document(section))
    return body | sequences


# BSON, with the type numbers of its specification.

_INTEGER_BYTES = {0x09: 8, 0x10: 4, 0x11: 8, 0x12: 8}  # date, int32, timestamp, int64
_OPAQUE_BYTES = {0x07: 12, 0x13: 16}  # ObjectId, decimal128
_WITHOUT_VALUE = (0x06, 0x0A, 0x7F, 0xFF)  # undefined, null, MaxKey, MinKey
_STRINGS = (0x02, 0x0D, 0x0E)  # string, JavaScript, symbol
_DOUBLE, _DOCUMENT, _ARRAY, _BINARY, _BOOLEAN, _REGEX = 0x01, 0x03, 0x04, 0x05, 0x08, 0x0B
_UUID_SUBTYPES = (3, 4)


def _sized(fields: Fields) -> Fields:
    return Fields(fields.take(fields.signed(4) - 4), "little")


def _document(fields: Fields) -> _Document:
    elements = _sized(fields)
    document: _Document = {}
    while kind := elements.unsigned(1):
        name = elements.c_string()
        document[name] = _value(kind, elements)
    return document


def _value(kind: int, fields: Fields) -> object:
    if kind in _STRINGS:
        return as_text(fields.take(fields.signed(4))[:-1])
    if kind in _INTEGER_BYTES:
        return fields.signed(_INTEGER_BYTES[kind])
    if kind == _DOCUMENT:
        return _document(fields)
    if kind == _ARRAY:
        return list(_document(fields).values())
    if kind == _DOUBLE:
        return struct.unpack("<d", fields.take(8))[0]
    if kind == _BOOLEAN:
        return bool(fields.unsigned(1))
    if kind == _BINARY:
        data = fields.take(1 + fields.signed(4))
        return data[1:].hex() if data[0] in _UUID_SUBTYPES else as_text(data[1:])
    if kind == _REGEX:
        return f"/{fields.c_string()}/{fields.c_string()}"
    return None if kind in _WITHOUT_VALUE else fields.take(_OPAQUE_BYTES[kind]).hex()
