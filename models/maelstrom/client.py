"""What the clients of all workloads do: wait for the nodes, send one request at a time, and interpret its reply."""

from collections.abc import Awaitable, Callable, Mapping
from typing import Any, ClassVar, Final

import msgspec

from models.maelstrom.services import canonical
from models.maelstrom.settings import Settings
from sim import MS, Actor, Event, Refused, Script, Step, Stream, System, Timeout, on
from sim.programs import Body, Cluster, JsonMessage, answers, json_message, protocol_id

DEFINITE_ERRORS: Final = (1, 10, 11, 12, 14, 20, 21, 22, 30)
"""The codes which say that a request has had no effect, and never will. All others leave that open."""
_POLL_INTERVAL = 5 * MS
_SHOWN_MAX = 200


class MalformedReply(Event):
    """A reply does not have the form that the workload defines. The outcome of its operation is unknown."""

    sentence: str


class ErrorReply(Refused):
    """A definite error."""

    def __init__(self, code: int) -> None:
        super().__init__(f"error {code}")
        self.code = code


class Client(Actor):
    """A client of one node. A subclass defines the operations of a workload."""

    reads_at_end: ClassVar[bool] = False

    def __init__(self, system: System[Settings], script: Script) -> None:
        self.system, self.settings, self._script = system, system.parameters, script
        self._cluster = system.shared(Cluster)
        digits = "".join(filter(str.isdecimal, protocol_id(script.client)))
        self.index = int(digits or 1) - 1
        self._server = system.servers[self.index % system.size]

    async def perform(self, random: Stream) -> None:
        """Draw an operation from `random`, and record it in the history."""
        raise NotImplementedError

    async def read_final_state(self) -> None:
        raise NotImplementedError

    async def on_start(self) -> None:  # type: ignore[override]
        self._replies = self.store()
        self._msg_id = self.random.child("msg_id").below(1 << 30) if self.name in self.system.shared(_Started) else 0
        self.system.shared(_Started).add(self.name)
        while len(self._cluster.initialized) < self.system.size:
            await self.sleep(_POLL_INTERVAL)
        final_reads = self.settings.final_reads if self.reads_at_end else None
        await self.run_steps(self._script, self._perform_step, until=final_reads)
        if final_reads is not None:
            await self.sleep(max(0, final_reads - self.monotonic()))
            await self.read_final_state()

    def _perform_step(self, step: Step) -> Awaitable[None]:
        """Give each step a stream of its own, so that it stays the same when shrinking removes others."""
        return self.perform(self.random.child("step", str(step.arg)))

    @on(JsonMessage)
    def on_reply(self, _: str, message: JsonMessage) -> None:
        body = message.to_body()
        if answers(body, self._msg_id):
            self._replies.put(body)

    async def request(self, body: Body, **fields: Any) -> Body:
        """Return the reply, which must have exactly `fields`, with these types.

        Raise ErrorReply if the request had no effect, and Timeout if that is unknown.
        """
        self._msg_id += 1
        self._replies = self.store()
        self._cluster.count_message("c", protocol_id(self._server))
        self.send(self._server, json_message(body | {"msg_id": self._msg_id}))
        reply: Body = (await self.first_of(self.wait(self._replies.get()), timeout=self._script.timeout_ns)).value
        if reply.get("type") == "error":
            code = reply.get("code")
            raise ErrorReply(code) if type(code) is int and code in DEFINITE_ERRORS else Timeout(self._server)
        if flaw := _find_flaw(reply, f"{body['type']}_ok", fields):
            self.reject(body, reply, flaw)
        return reply

    def reject(self, request: Body, reply: Body, flaw: str) -> None:
        shown = canonical(reply).decode()
        shown = shown[:_SHOWN_MAX] + ("..." if len(shown) > _SHOWN_MAX else "")
        self.emit(MalformedReply(f"{self._server} answered {request['type']} with {shown}: {flaw}"))
        raise Timeout(self._server)

    async def read(self, result: Callable[[], Awaitable[object]], key: object = None) -> None:
        """Record a read. One without an answer has failed, because it has no effect in any case."""
        with self.operation("read", key=key) as operation:
            try:
                operation.ok(await result())
            except Timeout:
                operation.fail()


class _Started(set[str]):
    """The clients that have started. After a restart, a client must not take old replies for new ones."""


def _find_flaw(reply: Body, kind: str, fields: Mapping[str, Any]) -> str:
    if reply.get("type") != kind:
        return f"expected the type {kind}"
    for name, form in fields.items():
        if name not in reply:
            return f"expected the key {name!r}"
        try:
            msgspec.convert(reply[name], form)
        except msgspec.ValidationError as error:
            return f"in {name!r}: {error}"
    others = sorted(reply.keys() - {"type", "msg_id", "in_reply_to", *fields})
    return f"Maelstrom allows no key {others[0]!r} there" if others else ""


def frozen(value: Any) -> Any:
    """Convert JSON to a value for a history: a list to a tuple, and an object to a tuple of pairs."""
    if isinstance(value, list):
        is_plain = set(map(type, value)) == {int} and not max(max(value), -min(value)) >> 63
        return tuple(value if is_plain else map(frozen, value))
    if isinstance(value, dict):
        return tuple((key, frozen(value[key])) for key in sorted(value))
    return str(value) if type(value) is int and abs(value) >> 63 else value  # a trace has room for 64 bits
