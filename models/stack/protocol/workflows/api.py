"""The API server of SmartSearch, the search service. It stores a document's text before it accepts the document.

A crash between the two steps leaves an unused object, but never an accepted document without its text.
"""

from typing import ClassVar

from typing_extensions import override

from models import smartsearch
from models.smartsearch import Api
from models.stack.events import SubmissionAdmitted, Submitted
from models.stack.protocol.ports.interfaces import CallContext, CallScope
from models.stack.protocol.wiring import Wiring
from models.stack.protocol.workflows import documents
from sim import Caller, Refused, Timeout, on


class StackApi(Api):
    """Limits concurrent submissions, and refuses the excess before it stores anything."""

    wiring: ClassVar[Wiring]

    @override
    def on_start(self) -> None:
        self._objects = self.wiring.object_client(self)
        self._submits_max = self.wiring.settings.submits_max
        self._limit = self.wiring.parts.concurrency_limit(self._submits_max)
        super().on_start()

    @on(smartsearch.Submit)
    @override
    def submit(self, caller: Caller, submission: smartsearch.Submit) -> None:
        if not self._limit.try_acquire():  # refuse with BACKLOG, which is the status 429
            self.refuse(caller, f"{smartsearch.BACKLOG}: {self._submits_max} submissions are under way")
            return
        call = caller.source, caller.incarnation, caller.id
        self.emit(SubmissionAdmitted(f"{submission.tenant}/{submission.request}", call), at_once=True)
        self.spawn(self._accept(caller, submission))

    async def _accept(self, caller: Caller, submission: smartsearch.Submit) -> None:
        try:
            await self.ingest(caller, submission)
        except Refused as refusal:
            self.refuse(caller, f"{smartsearch.BACKLOG}: {refusal.reason}")
        except Timeout:
            return  # the outcome is unknown, so neither a reply nor a refusal would be true
        finally:
            self._limit.release()

    async def ingest(self, caller: Caller, submission: smartsearch.Submit) -> None:
        await self.store_text(submission)
        await self.accept(caller, submission)

    async def store_text(self, submission: smartsearch.Submit) -> None:
        digest = smartsearch.digest_of(submission.text).hex()
        operation = f"{submission.tenant}/{submission.request}"
        context = CallContext(
            operation, key=f"{operation}/text", tenant=submission.tenant, time_left=self._settings.request_timeout
        )
        scope = CallScope(self, context)
        await self._objects.put(
            scope.child_context(), submission.tenant, documents.text_key(digest), submission.text.encode()
        )

    async def accept(self, caller: Caller, submission: smartsearch.Submit) -> None:
        """Register the document in the database, and forward the reply or refusal to the client."""
        try:
            reply = await self.call(self._layout.database, submission, timeout=self._settings.request_timeout)
        except Refused as refusal:
            self.refuse(caller, refusal.reason)
            return
        digest = smartsearch.digest_of(submission.text).hex()
        key = documents.text_key(digest)
        self.emit(Submitted(submission.tenant, submission.request, reply.doc, bucket=submission.tenant, key=key))
        self.reply(caller, reply)
