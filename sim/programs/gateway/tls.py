"""The gateway's ends of TLS connections. OpenSSL works on memory buffers, and takes its randomness from the seed."""

import _ssl
import ctypes
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from ctypes import CFUNCTYPE, c_int, c_void_p
from functools import cache
from os import urandom

from sim.programs.containers import certificates
from sim.world.streams import Stream

_READ_SIZE = 65_536
_Draw = CFUNCTYPE(c_int, c_void_p, c_int)
_Status = CFUNCTYPE(c_int)
_lock = threading.Lock()
_streams: dict[int, Stream] = {}  # by thread


class _RandMethod(ctypes.Structure):
    """OpenSSL's `RAND_METHOD`."""

    _fields_ = (
        ("seed", c_void_p), ("bytes", _Draw), ("cleanup", c_void_p), ("add", c_void_p), ("pseudorand", _Draw),
        ("status", _Status),
    )  # fmt: skip


def _draw(buffer: int, size: int) -> int:
    """The method applies to the whole process, so any other thread must still get real randomness."""
    stream = _streams.get(threading.get_ident())
    data = urandom(size) if stream is None else b"".join(stream.word().to_bytes(8) for _ in range(-(-size // 8)))
    ctypes.memmove(buffer, data, size)
    return 1


_method = _RandMethod(None, _Draw(_draw), None, None, _Draw(_draw), _Status(lambda: 1))


@cache
def _library() -> ctypes.CDLL | None:
    try:
        library = ctypes.CDLL(_ssl.__file__)
        library.RAND_get_rand_method.restype, library.RAND_set_rand_method.argtypes = c_void_p, (c_void_p,)
    except (AttributeError, OSError):  # a statically linked OpenSSL does not export its symbols
        return None
    return library


def is_available() -> bool:
    return _library() is not None


@contextmanager
def _drawing_from(stream: Stream) -> Iterator[None]:
    library = _library()
    assert library is not None
    with _lock:
        usual, _streams[threading.get_ident()] = library.RAND_get_rand_method(), stream
        library.RAND_set_rand_method(ctypes.addressof(_method))
        try:
            yield
        finally:
            library.RAND_set_rand_method(usual)
            _streams.clear()


class TlsEnd:
    """One end. `receive` and `write` leave what is to be sent in a buffer, which `take_output` empties."""

    def __init__(self, context: ssl.SSLContext, stream: Stream, server_name: str | None) -> None:
        self.is_closed = self.has_failed = False
        """Whether the other end has sent close_notify, and whether the protocol has failed."""
        self._stream, self._incoming, self._outgoing = stream, ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_name is None, server_name)
        self._is_established = False
        self._unwritten = b""

    def receive(self, data: bytes) -> bytes:
        """Return the plain text that this data completes."""
        self._incoming.write(data)
        plain = bytearray()
        try:
            if not self._is_established:
                with _drawing_from(self._stream):
                    self._tls.do_handshake()
                self._is_established = True
                self.write(b"")
            while not self.is_closed:
                plain += (piece := self._tls.read(_READ_SIZE))
                self.is_closed = not piece
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLZeroReturnError:
            self.is_closed = True
        except ssl.SSLError:
            self.has_failed = True
        return bytes(plain)

    def write(self, plain: bytes) -> None:
        self._unwritten += plain
        if self._is_established and self._unwritten:
            with _drawing_from(self._stream), suppress(ssl.SSLError):
                self._tls.write(self._unwritten)
            self._unwritten = b""

    def close(self) -> None:
        """Send close_notify. A further call sends nothing."""
        if self._is_established:
            with _drawing_from(self._stream), suppress(ssl.SSLError):
                self._tls.unwrap()

    def take_output(self) -> bytes:
        return self._outgoing.read()


class Terminator:
    """Makes the ends for one stub in one run: towards its callers with its certificate, and towards its program."""

    def __init__(self, hosts: tuple[str, ...], stream: Stream) -> None:
        self._hosts, self._stream, self._count = hosts, stream, 0
        self._server, self._client = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._server.load_cert_chain(certificates.stored(certificates.certificate(hosts)))
        self._server.num_tickets = 0
        self._client.check_hostname, self._client.verify_mode = False, ssl.CERT_NONE
        for context in (self._server, self._client):
            context.options |= ssl.OP_NO_TICKET  # session tickets contain the real time
            context.set_alpn_protocols(["http/1.1"])

    def name_in(self, hello: bytes) -> str:
        """Return the stub's name that a ClientHello asks for. Return "" for another, or if it insists on HTTP/2."""
        if b"\x00\x03\x02h2" in hello or b"\x08grpc-exp" in hello:  # the whole list of ALPN is `h2`
            return ""
        return next((host for host in self._hosts if len(host).to_bytes(2) + host.lower().encode() in hello), "")

    def server_end(self) -> TlsEnd:
        return TlsEnd(self._server, self._next_stream(), None)

    def client_end(self, name: str) -> TlsEnd:
        """Its output begins with the ClientHello."""
        end = TlsEnd(self._client, self._next_stream(), name)
        end.receive(b"")
        return end

    def _next_stream(self) -> Stream:
        self._count += 1
        return self._stream.child(self._count)
