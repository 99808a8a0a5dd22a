"""Administrative operations for a MongoDB replica set."""

from typing import Any

from models.servers.clients import mongodb

_ABSENT_MEMBER = {"_id": 99, "host": "absent:27017", "votes": 0, "priority": 0, "hidden": True}


class Client(mongodb.Client):
    """Each further method is an operation that a workload can name."""

    def compact(self) -> None:
        self.mongo.app.command("compact", "kv", force=True)

    def purge(self) -> None:
        """Drop a collection that no other client uses."""
        self.mongo.app.scratch.insert_one({})
        self.mongo.app.scratch.drop()

    def reconfigure(self) -> None:
        self.mongo.admin.command("setParameter", syncdelay=30)

    def change_members(self) -> None:
        """Add a member without a vote, and remove it again."""
        config: dict[str, Any] = self.mongo.admin.command("replSetGetConfig")["config"]
        voters = [member for member in config["members"] if member["votes"]]
        for number, members in enumerate(([*voters, _ABSENT_MEMBER], voters), 1):
            self.mongo.admin.command(
                "replSetReconfig", config | {"members": members, "version": config["version"] + number}
            )

    def step_down(self) -> None:
        self.mongo.admin.command("replSetStepDown", 2, secondaryCatchUpPeriodSecs=1)
