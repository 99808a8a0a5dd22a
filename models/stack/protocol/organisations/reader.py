"""Reads the shared ledger for a client. Any one anchor may lie, so an entry counts once f + 1 anchors report it."""

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress

from models.stack.events import LedgerRead
from models.stack.protocol.organisations.messages import LedgerPage, LedgerRow, ReadLedger
from sim import MS, Actor, Refused, Timeout

READ_TIMEOUT = 250 * MS
ROWS_READ_AGAIN = 4
"""Each read repeats this many of the last known entries, so that the checks would see an entry change."""


class LedgerReader:
    """Follows the ledger from its beginning."""

    def __init__(self, actor: Actor, anchors: Sequence[str]) -> None:
        self._actor = actor
        self._anchors = tuple(anchors)
        self._length = 0

    async def follow_ledger(self, interval: int) -> None:
        while True:
            await self._actor.sleep(interval)
            start = max(0, self._length - ROWS_READ_AGAIN)
            if rows := self._agreed_rows(await self._pages(start)):
                self._length = max(self._length, start + len(rows))
                self._actor.emit(LedgerRead(start, rows))

    async def _pages(self, start: int) -> list[LedgerPage]:
        pages = []
        for anchor in self._anchors:
            with suppress(Refused, Timeout):
                page = await self._actor.call(anchor, ReadLedger(start), timeout=READ_TIMEOUT)
                if isinstance(page, LedgerPage) and page.start == start:  # a Byzantine anchor may send any reply
                    pages.append(page)
        return pages

    def reports_needed(self) -> int:
        """Of f + 1 anchors, at least one is honest."""
        return (len(self._anchors) - 1) // 3 + 1

    def _agreed_rows(self, pages: Sequence[LedgerPage]) -> tuple[LedgerRow, ...]:
        """Return the longest prefix in which enough anchors report each row."""
        rows: list[LedgerRow] = []
        while True:
            reports = Counter(page.rows[len(rows)] for page in pages if len(rows) < len(page.rows))
            row = next((row for row, count in reports.items() if count >= self.reports_needed()), None)
            if row is None:
                return tuple(rows)
            rows.append(row)
