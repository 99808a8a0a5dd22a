"""Replaces `{name}`, `{index}`, `{peers}` and `{ip}` in the texts that a scenario gives a program.

After a `$` they belong to a shell, and stay. `{!name}` is the text `{name}`.
"""

import re
from collections.abc import Mapping, Sequence

from sim.output.suggestions import did_you_mean
from sim.programs.host import Unavailable
from sim.programs.machine.addresses import hostname

_NAMES, _ADDRESS = "name|index|peers", r"ip(?::[\w./-]+)?"


def with_names(text: str, name: str, servers: Sequence[str]) -> str:
    """Replace the placeholders that are known before the nodes exist, for the node `name`."""
    values = {
        "name": hostname(name),
        "index": str(servers.index(name)) if name in servers else "",
        "peers": ",".join(hostname(server) for server in servers if server != name),
    }
    return re.sub(rf"(?<!\$){{(!?)(!*(?:{_NAMES}))}}", lambda match: _literal(match) or values[match[2]], text)


def with_addresses(text: str, name: str, hosts: Mapping[str, Sequence[str]]) -> str:
    """Replace `{ip}` and `{ip:HOST}` for the node `name`. Raise Unavailable for an unknown host."""

    def address(match: re.Match[str]) -> str:
        host = hostname(match[2].partition(":")[2] or name)
        if host not in hosts:
            raise Unavailable(f"{match[0]} names no host{did_you_mean(host, tuple(hosts))}")
        return hosts[host][0]

    return re.sub(rf"(?<!\$){{(!?)(!*{_ADDRESS})}}", lambda match: _literal(match) or address(match), text)


def _literal(match: re.Match[str]) -> str:
    return f"{{{match[2]}}}" if match[1] else ""


def escaped(text: str, *, has_addresses: bool) -> str:
    """Return what expands to `text`. Only a `command` and its client have placeholders for addresses."""
    names = f"{_NAMES}|{_ADDRESS}" if has_addresses else _NAMES
    return re.sub(rf"(?<!\$){{(!*(?:{names}))}}", r"{!\1}", text)
