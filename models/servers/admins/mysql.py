"""Administrative operations for a MySQL or MariaDB server."""

from models.servers.clients import mysql


class Client(mysql.Client):
    """Each further method is an operation that a workload can name."""

    def compact(self) -> None:
        """Rewrite a table and its index."""
        self._run("alter table kv force")

    def rotate_logs(self) -> None:
        self._run("flush logs")

    def reconfigure(self) -> None:
        self._run("set global innodb_io_capacity = 300")

    def purge(self) -> None:
        """Empty a table that no other client uses."""
        self._run("create table if not exists scratch (x int primary key)")
        self._run("replace into scratch values (1)")
        self._run("truncate scratch")
