"""Administrative operations for the topics of a Kafka cluster."""

from contextlib import closing
from typing import Any

from kafka import KafkaAdminClient, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType

from models.servers.clients import kafka


class Client(kafka.Client):
    """Each further method is an operation that a workload can name."""

    def _admin(self) -> Any:
        return closing(KafkaAdminClient(bootstrap_servers=self._options["bootstrap_servers"]))

    def purge(self) -> None:
        """Delete the records of a topic that no other client uses."""
        offset = self.send("scratch", "x")
        with self._admin() as admin:
            admin.delete_records({TopicPartition("scratch", 0): offset + 1})

    def reconfigure(self, key: str) -> None:
        """Configure a topic to start a new segment every second."""
        with self._admin() as admin:
            admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, key, {"segment.ms": "1000"})])
