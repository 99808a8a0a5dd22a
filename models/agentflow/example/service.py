"""An unreliable external service that the example workflows call. Its `Ledger` records each side effect once."""

from models.agentflow.example.ledger import EffectRecord, Ledger, UndoRecord
from models.agentflow.settings import Settings
from models.patterns import Entry, Journal
from sim import Actor, Caller, Message, Request, Stream, on

UNAVAILABLE = "unavailable"
INVALID = "invalid"
INVALID_MARKER = b"bad"
"""Every service rejects an order (a request's payload) that contains this marker."""
DECLINED_MARKER = b"overdrawn"
"""A service rejects a payment that contains this marker. Other requests with the marker are served as usual."""


class Served(Message):
    """The request took effect, or it duplicates one that did."""

    result: bytes


class Do(Request[Served]):
    """Apply an effect under an idempotency key. A refusal means that this copy of the request had no effect."""

    key: str
    order: bytes


class TakeBack(Request[Served]):
    """Reverse the effect of `key`, or prevent it if it has not happened yet."""

    key: str
    undo_key: str


class Service(Actor):
    """An effect counts only once it is in the ledger, so a crash loses the requests in progress."""

    def __init__(self, settings: Settings, ledger: type[Ledger]) -> None:
        self._settings = settings
        self._ledger_class = ledger

    def on_start(self) -> None:
        journal: Journal[EffectRecord | UndoRecord] = Journal(self.disk, "ledger", EffectRecord | UndoRecord)
        self._ledger = self._ledger_class(journal, self.emit, dedupe=self._settings.dedupe)

    @on(Do)
    def do(self, caller: Caller, message: Do) -> Served | None:
        if INVALID_MARKER in message.order or (message.order.startswith(b"pay:") and DECLINED_MARKER in message.order):
            self.refuse(caller, INVALID)
            return None
        reply_or_refusal = self._ledger.begin(message.key, message.order)
        if isinstance(reply_or_refusal, Entry):
            return Served(reply_or_refusal.answer)
        if reply_or_refusal is not None:
            self.refuse(caller, reply_or_refusal)
            return None
        self.spawn(self._serve(caller, message))
        return None

    @on(TakeBack)
    def take_back(self, caller: Caller, message: TakeBack) -> Served | None:
        failure = self._draw_failure()
        if failure == "fails":
            self.refuse(caller, INVALID if self._settings.undo_invalid else UNAVAILABLE)
            return None
        self._ledger.undo(message.key, message.undo_key)
        return None if failure in ("silent", "hangs") else Served(result=b"")

    async def _serve(self, caller: Caller, message: Do) -> None:
        low, high = self._settings.work  # the range of service times, in ns
        await self.sleep(self.random.between(low, high))
        failure = self._draw_failure()
        if failure in ("fails", "hangs"):
            self._ledger.drop(message.key)
            if failure == "fails":
                self.refuse(caller, UNAVAILABLE)
            return
        if failure == "late":
            await self.sleep(self.random.between(0, self._settings.late_by))
        reply_or_refusal = self._ledger.finish(message.key, message.order, self._result(message.order))
        if isinstance(reply_or_refusal, str):
            self.refuse(caller, reply_or_refusal)
        elif failure != "silent":
            self.reply(caller, Served(reply_or_refusal.answer))

    def _draw_failure(self) -> str:
        """Draw the failure mode of a request, or "" for none.

        `fails` refuses the request, and `hangs` drops it. `late` delays the effect. `silent` applies the effect but
        sends no reply. The probabilities are in parts per billion (ppb).
        """
        settings = self._settings
        probabilities = {
            "fails": settings.fails,
            "silent": settings.silent,
            "hangs": settings.hangs,
            "late": settings.late,
        }
        drawn = [failure for failure, ppb in probabilities.items() if self.random.chance(ppb)]
        return drawn[0] if drawn and self.monotonic() < settings.flaky_until else ""

    def _result(self, order: bytes) -> bytes:
        return draw_plan(self.random) if order.startswith(b"plan") else b"ok:" + order[:32]


TOOLS = ("search", "summarise", "write", "mail", "file")


def draw_plan(random: Stream) -> bytes:
    """Imitate an AI agent's planner: return a random list of tools to call, which may contain duplicates."""
    return ",".join(random.choice(TOOLS) for _ in range(random.between(2, 5))).encode()
