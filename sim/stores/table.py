"""The list of all stores. No code outside this package knows a store's name."""

import re
from typing import Final

from sim.stores import files, mongodb, mysql, postgres, redis, s3, sqlite
from sim.stores.store import Server

SERVERS: Final = (
    postgres.SERVER,
    mongodb.SERVER,  # before MySQL, whose pattern also matches Percona's MongoDB
    mysql.SERVER,
    redis.SERVER,
    s3.SERVER,
)
DISK_READERS: Final = (
    sqlite.SqliteReader,
    files.FileReader,
)
_WITHOUT_READER = (
    "cassandra", "chroma", "clickhouse", "clickhouse-server", "cockroach", "couchdb", "cp-kafka", "elasticsearch",
    "etcd", "kafka", "meilisearch", "memcached", "milvus", "nats", "nats-server", "neo4j", "opensearch", "qdrant",
    "rabbitmq", "rabbitmq-server", "redpanda", "weaviate", "zookeeper",
)  # fmt: skip

ROLE_IMAGES: Final = frozenset(_WITHOUT_READER).union(*(server.role_images for server in SERVERS))
"""The images and programs that imply `role: store`. Adding one changes the fault plans of existing scenarios."""
SERVERS_BY_NAME: Final = {server.name: server for server in SERVERS}


def server_matching(text: str) -> Server | None:
    return next((server for server in SERVERS if re.search(server.pattern, text)), None)


def server_of_image(name: str) -> Server | None:
    return next((server for server in SERVERS if name in (*server.images, *server.role_images)), None)
