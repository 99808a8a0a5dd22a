"""Administrative operations for a quorum queue that no other client uses."""

from models.servers.clients import rabbitmq


class Client(rabbitmq.Client):
    """Each further method is an operation that a workload can name."""

    def purge(self) -> None:
        self.enqueue("scratch", "x")
        self._channel.queue_purge("scratch")

    def delete_queue(self) -> None:
        self._channel_for("scratch").queue_delete("scratch")
        self._queues.discard("scratch")
