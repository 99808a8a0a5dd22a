"""NATS 2.15.3 with `sync_interval: always` loses acknowledged messages after a purge, a new limit and `kill -9`.

Three servers run on the loopback interface. The script lists the stream's messages before and after it kills and
restarts all three. `--sync-interval 2m`, the default of NATS, is the control. Needs `pip install nats-py`.
"""

import argparse
import asyncio
import subprocess
import tempfile
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import TypeVar

import nats
from loopback import free_ports
from nats.aio.client import Client
from nats.js import JetStreamContext
from nats.js.errors import NotFoundError

T = TypeVar("T")
SERVERS = 3
LAST_ORDER = 8
"""The sequence number of the third order, which follows two orders and five messages of noise."""


class Cluster:
    def __init__(self, binary: str, sync_interval: str, folder: Path) -> None:
        ports = free_ports(2 * SERVERS)
        client_ports, route_ports = ports[:SERVERS], ports[SERVERS:]
        routes = ", ".join(f'"nats://127.0.0.1:{port}"' for port in route_ports)
        self.url = f"nats://127.0.0.1:{client_ports[0]}"
        self.commands: list[list[str]] = []
        self.servers: list[subprocess.Popen[bytes]] = []
        for index in range(SERVERS):
            config = folder / f"{index}.conf"
            config.write_text(
                f'server_name: s{index}\nlisten: "127.0.0.1:{client_ports[index]}"\n'
                f'jetstream {{store_dir: "{folder}/{index}", sync_interval: "{sync_interval}"}}\n'
                f'cluster {{name: c, listen: "127.0.0.1:{route_ports[index]}", routes: [{routes}]}}\n'
            )
            self.commands.append([binary, "-c", str(config)])

    async def start(self) -> Client:
        """Start all servers, and connect to the first."""
        self.servers = [subprocess.Popen(command, stderr=subprocess.DEVNULL) for command in self.commands]
        return await retry(lambda: nats.connect(self.url, allow_reconnect=False, error_cb=ignore_error))

    def kill(self) -> None:
        for server in self.servers:
            server.kill()
        for server in self.servers:
            server.wait()


async def ignore_error(_error: Exception) -> None:
    pass


async def retry(action: Callable[[], Awaitable[T]]) -> T:
    """Try once a second, up to 60 times, because a request fails until the cluster has elected its leaders."""
    for _ in range(59):
        with suppress(Exception):
            return await action()
        await asyncio.sleep(1)
    return await action()


async def stored_messages(jetstream: JetStreamContext) -> list[str]:
    found = []
    for sequence in range(1, LAST_ORDER + 1):
        with suppress(NotFoundError):
            found.append(f"{(await jetstream.get_msg('shop', sequence)).subject} {sequence}")
    return found


async def before_kill(connection: Client) -> None:
    jetstream = connection.jetstream()
    info = await retry(lambda: jetstream.add_stream(name="shop", subjects=["order", "noise"], num_replicas=SERVERS))
    await asyncio.sleep(2)
    for subject in ["order"] * 2 + ["noise"] * 5:
        await jetstream.publish(subject, b"x")
    await jetstream.purge_stream("shop", subject="noise")
    await asyncio.sleep(2)
    await jetstream.update_stream(info.config, max_msgs=4)
    await jetstream.publish("order", b"x")
    await asyncio.sleep(2)
    print("before:", await stored_messages(jetstream))
    await connection.close()


async def after_restart(connection: Client) -> None:
    jetstream = connection.jetstream()
    await retry(lambda: jetstream.publish("noise", b"x"))  # succeeds once the stream has a leader again
    print("after: ", await stored_messages(jetstream))
    await connection.close()


async def reproduce(cluster: Cluster) -> None:
    try:
        await before_kill(await cluster.start())
        cluster.kill()
        await after_restart(await cluster.start())
    finally:
        cluster.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="the path of nats-server")
    parser.add_argument("--sync-interval", default="always", help="the servers' sync_interval (default: always)")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        asyncio.run(reproduce(Cluster(arguments.binary, arguments.sync_interval, Path(folder))))


if __name__ == "__main__":
    main()
