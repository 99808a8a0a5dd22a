"""The operator of the stack's Raft groups. It adds a replica that has lost its disk to its group again."""

from collections.abc import Sequence

from models.raft.clients.admin import AdminClient
from models.stack.protocol.store.settings import StoreSettings
from sim import SECOND, Actor

INSPECTION_INTERVAL = 1 * SECOND
ATTEMPT_TIMEOUTS = 4
"""An attempt to readmit a replica takes at most this multiple of the longest election timeout."""


async def readmit_wiped_replicas(actor: Actor, servers: Sequence[str], settings: StoreSettings) -> None:
    """Ask each replica of a group for its disk's generation, for ever. The operator needs no durable state."""
    admin = AdminClient(actor, servers, settings, actor.random.child("operator", servers[0]))
    voters = servers[: len(servers) - settings.learners if settings.voters is None else settings.voters]
    admitted = dict.fromkeys(voters, 0)
    while True:
        await actor.sleep(INSPECTION_INTERVAL)
        for server in voters:
            generation = await admin.disk_generation(server, actor.monotonic() + settings.attempt_timeout)
            if generation is not None and generation > admitted[server]:
                deadline = actor.monotonic() + ATTEMPT_TIMEOUTS * settings.election_timeout[1]
                if await admin.readmit(server, generation, deadline):
                    admitted[server] = generation
