"""What `sim new --compose` writes: a short scenario that refers to a Compose file, and its workload."""

import json
import os
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from sim.commands.usage import UsageError
from sim.programs.containers.compose import Json, Project, Service, is_awaited_job, read_project, replicas_of
from sim.programs.containers.references import find_image
from sim.programs.host import Unavailable
from sim.scenario.schema import TestsEntry

_HEAD = """version: 3
name: {name}
date: {date} # when the nodes boot, so that a certificate made today is valid
duration: 20s
settle: 5s
compose: {compose}
network: {{http2: decoded}} # random `http` faults also hit gRPC
"""
_WITH_CLIENT = """systems:{others}
  {service}: {{parameters: {{client: "{name}_client:Client"}}}}
workload: {{system: {service}, clients: 2, rate: 5/s, timeout: 3s}}
"""
_WITH_REQUESTS = """workload:
  system: {service}{others}
  requests: {requests}
"""
_WITH_TEMPLATES = "tests: {{spare: {services}}} # runs the images' test templates; faults spare these services\n"
_TAIL = "nemesis: auto # each seed draws its own crashes, partitions, and faults of links, clocks and disks\n"
_TEST_RUNNER = re.compile(
    r"(?<![a-z])(e2e|tests?|testing|tester|specs?|smoke|pytest|playwright|cypress|k6|locust|newman|jmeter)(?![a-z])"
)

_CLIENT = '''"""The workload. As it stands, it shows only that the port opens again after the faults."""

import socket

ADDRESS = ({service}, {port})  # the service's name and its own port, not the published one


class Client:
    """Each public method is an operation. `draw_X` chooses the arguments of X."""

    def connect(self):
        socket.create_connection(ADDRESS).close()

    # Replace it with what your service promises, such as:
    #
    # def draw_order(self, random, unique):
    #     return {{"order": unique}}
    #
    # def order(self, order):
    #     requests.post("http://{host}:{port}/orders", json={{"id": order}}).raise_for_status()
    #
    # def verify(self, history):
    #     """Runs at the end, when all faults are healed."""
    #     stored = requests.get("http://{host}:{port}/orders").json()
    #     for op in history.ok("order"):
    #         assert op.arg["order"] in stored, "an acknowledged order is lost"
'''


class Recorded(NamedTuple):
    """A workload of recorded requests. Without a `file`, it is NAME.http. `port` is where they go on this machine."""

    file: str | None
    port: int | None


def files_for(
    compose: str, name: str | None, folder: Path, date: str, recorded: Recorded | None = None
) -> tuple[str, dict[Path, str]]:
    """Return the scenario's name, which by default is the project's, and the texts to write."""
    if not os.path.isfile(compose):
        raise UsageError(f"{compose}: there is no such file; expected a Compose file")
    try:
        project = read_project([os.path.abspath(compose)])
    except Unavailable as error:
        raise UsageError(f"{compose}: {error}") from None
    model = project.model
    services = {key: one for key, one in (model.get("services") or {}).items() if replicas_of(one)}
    if not services:
        raise UsageError(f"{compose}: expected at least one service that is in no profile")
    name = name or re.sub(r"^(?=\d)", "app_", model["name"].replace("-", "_"))
    testers = [key for key, one in services.items() if _has_templates(one, f"{model['name']}-{key}")]
    left_out = _left_out(project, services, kept=testers)
    services = {key: one for key, one in services.items() if key not in left_out}
    entry = _word(os.path.relpath(compose, folder))
    if left_out:
        lines = "".join(f"\n    - {_word(key)} # {why}" for key, why in left_out.items())
        entry = f"\n  files: [{entry}]\n  without:{lines}"
    head = _HEAD.format(name=name, date=date, compose=entry).replace(" \n", "\n")
    ports = {key: _ports(one) for key, one in services.items()}
    if testers and recorded is None:
        spared = [key for key in testers if not ports[key] and len(testers) < len(services)]
        return name, {folder / f"{name}.yaml": head + _WITH_TEMPLATES.format(services=json.dumps(spared)) + _TAIL}
    needed = _needed(services)
    front = max(services, key=lambda key: (bool(ports[key]), key not in needed, "build" in services[key]))
    if recorded is not None:
        return name, {folder / f"{name}.yaml": head + _with_requests(services, front, name, recorded)}
    others = ", ".join(key for key in services if ports[key] and key != front)
    remark = others and f" # the client could also connect to: {others}"
    return name, {
        folder / f"{name}.yaml": head + _WITH_CLIENT.format(service=_word(front), name=name, others=remark) + _TAIL,
        folder / f"{name}_client.py": _CLIENT.format(
            service=json.dumps(front), host=front, port=[*ports[front], 80][0]
        ),
    }


def _with_requests(services: Mapping[str, Json], front: str, name: str, recorded: Recorded) -> str:
    """The requests go to the service that publishes their port, or else to `front`."""
    requests, remark = _word(recorded.file or f"{name}.http"), ""
    publishers = [
        (key, port["target"])
        for key, service in services.items()
        for port in service.get("ports", ())
        if recorded.port and str(port.get("published")) == str(recorded.port)
    ]
    if publishers:
        front, target = publishers[0]
        requests = f"{{file: {requests}, port: {target}}}"
    elif others := ", ".join(key for key, service in services.items() if _ports(service) and key != front):
        remark = f" # the requests could also go to: {others}"
    return _WITH_REQUESTS.format(service=_word(front), others=remark, requests=requests)


def _needed(services: Mapping[str, Json]) -> set[str]:
    return {other for one in services.values() for other in one.get("depends_on", ())}


def _left_out(project: Project, services: Mapping[str, Json], kept: Sequence[str]) -> dict[str, str]:
    """Return the test runners and the services that cannot run, with the reasons, unless others need them."""
    reasons = {
        key: "it seems to run tests; `tests.singleton` can run them under faults"
        for key, one in services.items()
        if one.get("depends_on") and _TEST_RUNNER.search(f"{key} {one.get('image', '').partition(':')[0]}".lower())
    }
    running = [key for key in services if key not in reasons]
    jobs = [key for key in running if is_awaited_job(project, key, running)]
    for key in running:
        if refusals := Service(project, key, running, running, {}, [os.getcwd()], jobs).own_refusals:
            reasons[key] = " ".join(f"{min(refusals)}: {refusals[min(refusals)]}".split())
    reasons = {key: why for key, why in reasons.items() if key not in kept}
    while needed := reasons.keys() & _needed({key: one for key, one in services.items() if key not in reasons}):
        reasons = {key: why for key, why in reasons.items() if key not in needed}
    return reasons if len(reasons) < len(services) else {}


def _word(text: str) -> str:
    return text if re.fullmatch(r"(?!true$|false$|null$)[a-z.][\w./-]*", text) else json.dumps(text)


def _ports(service: Json) -> list[int]:
    published = [port["target"] for port in service.get("ports", ()) if port.get("protocol") != "udp"]
    return [*published, *(int(port) for port in map(str, service.get("expose", ())) if port.isdecimal())]


def _has_templates(service: Json, built_name: str) -> bool:
    folder = TestsEntry().folder
    if any(mount["target"].startswith(os.path.dirname(folder)) for mount in service.get("volumes", ())):
        return True
    try:
        image = find_image(service.get("image", built_name), [os.getcwd()], is_built_here="build" in service)
    except Unavailable:  # the validation of the new scenario reports it
        return False
    return image.find(folder)[1] is not None
