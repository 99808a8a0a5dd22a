"""The transactional outbox for worker tasks. A relay later copies its rows to the log."""

from typing import TYPE_CHECKING

import msgspec

from models.smartsearch.ingestion.messages import TASK_TOPIC, Task
from models.smartsearch.ingestion.tables import TransactionBuilder

if TYPE_CHECKING:
    from models.smartsearch.ingestion.database import Database

encode = msgspec.msgpack.Encoder().encode


class TaskOutbox:
    """Queues tasks. It is a separate class so that a mutation test can bypass the outbox."""

    def __init__(self, database: "Database") -> None:
        self._database = database

    def queue_task(self, txn: TransactionBuilder, doc: int, job: int) -> None:
        """Queue the task in the same transaction as the job's change, so that a crash cannot separate the two."""
        txn.add_outbox_row(TASK_TOPIC, doc, encode(Task(doc, job)))
