"""Whatever the faults and the boundaries of writes, h2 accepts what the relay passes, and no window is lost."""

import random
from collections import defaultdict
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection

from sim.faults.http import ActiveHttpFault, Http
from sim.programs.gateway.relay import Relay

BODY = b"".join(b"data: %b\n\n" % (b"x" * 2000) for _ in range(4))
FAULTS = [{"status": 503}, {"status": 502, "handled": True}, {"stall": True}, {"cut": "broken"}, {"cut": "clean"}]


class Wire:
    """A client and a server of h2, with the relay between them."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.client = H2Connection()
        self.server = H2Connection(H2Configuration(client_side=False))
        self.faults = []
        self.results = defaultdict(lambda: SimpleNamespace(status=None, body=b"", end=None))
        self.unsent = {self.client: bytearray(), self.server: bytearray()}
        self.deferred = []
        self.paths = {}
        link = SimpleNamespace(
            gateway=Mock(faults=self.faults, keeps_records=False),
            connection=SimpleNamespace(peer="web", connection_id=1),
            write=self.to_client,
            send_to_program=self.deferred.append,
        )
        self.relay = Relay(link)
        self.client.initiate_connection()
        self.server.initiate_connection()

    def ask(self):
        stream = self.client.get_next_available_stream_id()
        headers = {":method": "POST", ":scheme": "http", ":authority": "a", ":path": f"/{stream % 3}"}
        self.client.send_headers(stream, list(headers.items()))
        self.client.send_data(stream, BODY, end_stream=True)
        return self.results[stream]

    def inject(self, options):
        self.faults.append(ActiveHttpFault(Http(**options), "", {"web"}, None, {}, set(), reaches_http2=True))

    def heal(self):
        for release in self.faults.pop().on_heal:
            release()

    def to_client(self, data):
        for event in self.client.receive_data(data):
            if isinstance(event, events.ResponseReceived):
                headers = dict(event.headers)
                self.results[event.stream_id].status = int(headers[b":status"])
                assert headers.get(b"echo") == (
                    b"/%d" % (event.stream_id % 3) if headers[b":status"] == b"200" else None
                )
            elif isinstance(event, events.DataReceived) and event.flow_controlled_length:
                self.results[event.stream_id].body += event.data
                self.client.increment_flow_control_window(event.flow_controlled_length)
            elif isinstance(event, events.StreamEnded | events.StreamReset):
                self.results[event.stream_id].end = type(event).__name__

    def to_server(self, data):
        for event in self.server.receive_data(data):
            if isinstance(event, events.RequestReceived):
                self.paths[event.stream_id] = dict(event.headers)[b":path"]
            elif isinstance(event, events.DataReceived):
                self.server.increment_flow_control_window(event.flow_controlled_length)
            elif isinstance(event, events.StreamEnded):
                headers = {":status": "200", "content-type": "text/event-stream", "echo": self.paths[event.stream_id]}
                self.server.send_headers(event.stream_id, list(headers.items()))
                self.server.send_data(event.stream_id, BODY[:5000], pad_length=9)
                self.server.send_data(event.stream_id, BODY[5000:], end_stream=True)

    def pump(self, writes=10_000):
        for _ in range(writes):
            while self.deferred:
                self.to_server(self.deferred.pop()())
            for end, unsent in self.unsent.items():
                unsent += end.data_to_send()
            if not (ready := [end for end, unsent in self.unsent.items() if unsent]):
                return
            end, size = self.random.choice(ready), self.random.choice([1, 5, 30, 3000, 20_000])
            data = bytes(self.unsent[end][:size])
            del self.unsent[end][:size]
            if end is self.client:
                self.to_server(self.relay.from_caller(data))
            else:
                self.relay.from_server(data)


@pytest.mark.parametrize(
    ("options", "expected"),
    list(
        zip(
            FAULTS,
            [
                (503, 0, "StreamEnded"),
                (502, 0, "StreamEnded"),
                (200, 2, None),
                (200, 2, "StreamReset"),
                (200, 2, "StreamEnded"),
            ],
            strict=True,
        )
    ),
)
def test_what_the_caller_gets(options, expected):
    wire = Wire(1)
    wire.inject(options | {"path": "/1"})
    hit, spared = wire.ask(), wire.ask()
    wire.pump()
    assert (hit.status, len(hit.body) / (len(BODY) / 4), hit.end) == expected
    assert spared.body == BODY
    wire.heal()
    assert (hit.body == BODY) == ("stall" in options)


@pytest.mark.parametrize("seed", range(40))
def test_faults_may_begin_and_end_within_any_frame(seed):
    wire = Wire(seed)
    for _ in range(6):
        asked = [wire.ask() for _ in range(3)]
        wire.pump(wire.random.randrange(25))
        wire.inject(wire.random.choice(FAULTS))
        wire.pump(wire.random.randrange(25))
        wire.heal()
        wire.pump()
        assert all(result.end and BODY.startswith(result.body) for result in asked)
        assert wire.client.outbound_flow_control_window == wire.server.outbound_flow_control_window == 65_535
