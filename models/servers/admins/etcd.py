"""Administrative operations for an etcd cluster."""

from typing import Any

from models.servers.clients import etcd


class Client(etcd.Client):
    """Each further method is an operation that a workload can name."""

    def _post(self, path: str, **body: object) -> Any:
        return self.etcd.post(self.etcd.get_url(path), json=body)

    def compact(self) -> None:
        """Drop all but the latest version of each key. The write makes sure that there is something to drop."""
        self.etcd.put("compacted", "yes")
        self._post("/kv/compaction", revision=self.etcd.status()["header"]["revision"], physical=True)

    def defragment(self) -> None:
        self._post("/maintenance/defragment")

    def purge(self) -> None:
        """Delete a range of keys that no other client uses."""
        self.etcd.put("scratch/1", "x")
        self.etcd.delete_prefix("scratch/")

    def change_members(self) -> None:
        """Add a learner, which has no vote, and remove it again."""
        if not any(member.get("isLearner") for member in self.etcd.members()):
            self._post("/cluster/member/add", peerURLs=["http://127.0.0.1:2390"], isLearner=True)
        for member in self.etcd.members():
            if member.get("isLearner"):
                self._post("/cluster/member/remove", ID=member["ID"])
