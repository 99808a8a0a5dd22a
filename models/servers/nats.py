"""NATS with JetStream: a cluster of all the system's servers, and one stream that is replicated to each."""

import json
from collections.abc import Sequence
from typing import Any

from models.servers.recipe import ServerSettings, always, recipe
from sim.programs import Command


class Settings(ServerSettings):
    """`options` are settings of the server's configuration file. Nested keys use dots: `jetstream.sync_interval`."""


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    top: dict[str, Any] = {"server_name": hosts[index], "listen": "{ip}:4222", "jetstream": {"store_dir": "/data"}}
    if len(hosts) > 1:
        routes = [f"nats://{{ip:{host}}}:6222" for host in hosts]
        top["cluster"] = {"name": "main", "listen": "{ip}:6222", "routes": routes}
    for path, value in settings.options.items():
        *outer, name = path.split(".")
        block = top
        for key in outer:
            if not isinstance(block.get(key), dict):
                block[key] = {}
            block = block[key]
        block[name] = value
    return Command(
        ["nats-server", "--config", "/data/nats.conf"],
        files={"nats.conf": json.dumps(top, indent=2, ensure_ascii=False) + "\n"},
        ready="Server is ready",
        leader=("JetStream cluster new stream leader", "JetStream cluster stream .* has NO quorum"),
    )


MODEL = recipe(
    "nats",
    "the real NATS, with JetStream",
    Settings,
    command,
    client="nats:Client",
    library=("nats", "nats-py"),
    needs_only_majority=always,
    example_note=(
        "Expect `linearizable` to fail: JetStream answers before it syncs, so a power cut loses acknowledged writes. "
        "To test the other faults, write `nemesis: {auto: true, except: [power-cut]}`."
    ),
)
