"""An anchor is the node that represents an organisation in a shared Byzantine fault-tolerant ledger.

The anchor collects document ids into batches and writes each batch to the organisation's Raft group. A quorum of that
group certifies the batch by signing its root (digest). The anchor then offers the root to the other anchors.

After a restart the anchor reloads its batches, so a repeated document is not added twice.
"""

from collections.abc import Mapping, Sequence

from typing_extensions import override

from models import bft
from models.stack.events import Batched
from models.stack.protocol.organisations import messages
from models.stack.protocol.organisations.ledger import AnchorLedger
from models.stack.protocol.ports.interfaces import KEY_CONFLICT, CallContext
from models.stack.protocol.ports.objects import ReplicatedObjects
from models.stack.protocol.store.settings import StoreSettings
from sim import MS, SECOND, Caller, Refused, Timeout, on
from sim.agreement import Share

BATCH_INTERVAL = 500 * MS
STORE_TIMEOUT = 2 * SECOND
BATCH_MAX = 16
PAGE_ROWS_MAX = 64


class Anchor(bft.Party):
    """A party of the agreement protocol that proposes its organisation's batches."""

    def __init__(
        self,
        settings: bft.Settings,
        organisation: messages.Organisation,
        organisations: Sequence[messages.Organisation],
        store: StoreSettings,
        ledger: type[AnchorLedger] = AnchorLedger,
        parts: bft.Parts | None = None,
    ) -> None:
        super().__init__(settings, tuple(member.anchor for member in organisations), parts or bft.Parts())
        self._org = organisation
        self._organisations: Mapping[str, messages.Organisation] = {member.name: member for member in organisations}
        self._store = store
        self._ledger_class = ledger

    @override
    def make_service(self) -> AnchorLedger:
        self._ledger = self._ledger_class(self, self._organisations)
        return self._ledger

    @override
    def on_start(self) -> None:
        super().on_start()  # replays the agreement protocol's journal
        self._ledger.finish_recovery()
        self._objects = ReplicatedObjects(self, self._org.servers, self._store)
        self._offers_by_batch: list[messages.Offer | None] = []
        """The offer for each stored batch, or None until the batch is certified."""
        self._documents_by_batch: list[tuple[int, ...]] = []
        self._batch_by_document: dict[int, int] = {}
        self._callers_by_document: dict[int, list[Caller]] = {}
        self.spawn(self.run_batches())

    @on(messages.AnchorDocument)
    def add_document(self, caller: Caller, request: messages.AnchorDocument) -> messages.Anchored | None:
        """Reply with the document's batch number once that batch is committed."""
        if any(caller.source == member.anchor for member in self._organisations.values()):
            self.refuse(caller, "only a workflow may add a document")  # a Byzantine anchor passes on its own
            return None
        batch = self._batch_by_document.get(request.doc)
        if batch is not None:
            return messages.Anchored(batch)
        self._callers_by_document.setdefault(request.doc, []).append(caller)
        return None

    @on(messages.Offer)
    def on_offer(self, source: str, offer: messages.Offer) -> None:  # noqa: ARG002 - any sender may relay an offer
        self._ledger.add_offer(offer)

    @on(messages.ReadLedger)
    def read_ledger(self, _: Caller, request: messages.ReadLedger) -> messages.LedgerPage:
        """Reply with decided entries. The reply leaves only after the journal that decides them is durable."""
        start = max(0, request.start)
        return messages.LedgerPage(start, tuple(self._ledger.rows[start : start + PAGE_ROWS_MAX]))

    async def run_batches(self) -> None:
        await self._load_batches()
        while True:
            await self.sleep(BATCH_INTERVAL)
            waiting = [doc for doc in self._callers_by_document if doc not in self._batch_by_document][:BATCH_MAX]
            if waiting:
                await self._put_batch(tuple(waiting))
            await self._offer_next()

    async def _load_batches(self) -> None:
        while (body := await self._read_batch(len(self._offers_by_batch) + 1)) is not None:
            self._record_batch(messages.decode_documents(body).documents)

    async def _read_batch(self, batch_number: int) -> bytes | None:
        while True:
            try:
                return await self._objects.get(
                    self._context(f"read/{batch_number}"), self._org.name, messages.batch_key(batch_number)
                )
            except (Refused, Timeout):
                await self.sleep(BATCH_INTERVAL)

    async def _put_batch(self, documents: tuple[int, ...]) -> None:
        """Try to write the next batch. After a failure the documents stay pending."""
        batch_number, body = len(self._offers_by_batch) + 1, messages.encode(messages.Documents(documents))
        try:
            await self._objects.put(
                self._context(f"batch/{batch_number}"), self._org.name, messages.batch_key(batch_number), body
            )
        except Refused as refusal:
            if refusal.reason.endswith(KEY_CONFLICT):  # an earlier write, perhaps from before a restart, took effect
                await self._load_batches()
        except Timeout:
            return
        else:
            self._record_batch(documents)

    def _record_batch(self, documents: tuple[int, ...]) -> None:
        self._offers_by_batch.append(None)
        self._documents_by_batch.append(documents)
        for doc in documents:
            self._batch_by_document[doc] = len(self._offers_by_batch)
            for caller in self._callers_by_document.pop(doc, []):
                self.reply(caller, messages.Anchored(len(self._offers_by_batch)))

    async def _offer_next(self) -> None:
        """Broadcast the first batch that is not yet in the ledger, with its certificate."""
        batch_number = self._ledger.last_batch(self._org.name) + 1
        if not self.has_batch(batch_number):
            return
        offer = self._offers_by_batch[batch_number - 1]
        if offer is None:
            offer = self._offers_by_batch[batch_number - 1] = await self._certify(batch_number)
        if offer is not None:
            self.broadcast((member.anchor for member in self._organisations.values()), offer)
            self._ledger.add_offer(offer)

    def has_batch(self, batch_number: int) -> bool:
        return batch_number <= len(self._offers_by_batch)

    async def _certify(self, batch_number: int) -> messages.Offer | None:
        """Collect a quorum of signatures on the root of batch `batch_number`. Return None if too few servers reply."""
        shares: dict[str, list[Share]] = {}  # the servers' signatures, by the root that they signed
        for server in self._org.servers:
            try:
                reply = await self.call(server, messages.Endorse(batch_number), timeout=BATCH_INTERVAL)
            except (Refused, Timeout):
                continue
            if isinstance(reply, messages.Endorsed):  # a Byzantine server may send any reply
                shares.setdefault(reply.root, []).append(reply.share)
        for root, signatures in shares.items():
            if len(signatures) >= self._org.quorum:
                documents = self._documents_by_batch[batch_number - 1]
                self.emit(Batched(self._org.name, batch_number, root, documents))
                return messages.Offer(self._org.name, batch_number, root, tuple(signatures))
        return None

    def _context(self, key: str) -> CallContext:
        operation = f"{self._org.name}/{key}"
        return CallContext(operation, key=operation, tenant=self._org.name, time_left=STORE_TIMEOUT)
