"""Reads a Compose file through `docker compose config`, and describes each service as the parameters of a program.

Every key is honoured, listed as without effect, or refused.
"""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from functools import cache, lru_cache
from itertools import pairwise
from pathlib import Path
from typing import Any, Final, NamedTuple

from msgspec import structs

from sim.programs.containers.images import Config, Healthcheck, Image
from sim.programs.containers.options import Probe, probe_of, usual_readiness
from sim.programs.containers.pins import PROJECTS, RECEIVED_PROJECTS
from sim.programs.containers.references import find_image, plain_words
from sim.programs.host import Unavailable
from sim.programs.placeholders import escaped
from sim.world.units import MS, SECOND, US

Json = dict[str, Any]

WITHOUT_EFFECT: Final = {
    "only a node's memory has a limit": """blkio_config cgroup cgroup_parent cpu_count cpu_percent cpu_period cpu_quota
        cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset deploy.resources mem_reservation mem_swappiness
        memswap_limit oom_kill_disable oom_score_adj pids_limit shm_size storage_opt ulimits""",
    "a node has Docker's default privileges, and no terminal": """cap_add cap_drop device_cgroup_rules group_add ipc
        privileged security_opt stdin_open sysctls tty userns_mode uts""",
    "all nodes share one network, and nothing lies outside it": """dns dns_opt dns_search domainname external_links
        extra_hosts mac_address network_mode networks""",
    "it only affects the engine": """annotations attach credential_spec deploy.endpoint_mode deploy.labels deploy.mode
        deploy.placement deploy.rollback_config deploy.update_config develop isolation label_file labels logging
        pull_policy pull_refresh_after""",
}
"""The keys by reason. Any other that is not honoured is refused."""
_SAME = {"hostname": "hostname", "user": "user", "working_dir": "workdir", "init": "init", "read_only": "read_only"}
_SUPERVISORS = {"always": "always", "unless-stopped": "always", "any": "always", "on-failure": "on-failure"}
_UNITS = {"ns": 1, "us": US, "µs": US, "ms": MS, "s": SECOND, "m": 60 * SECOND, "h": 3600 * SECOND}
_STARTED, _HEALTHY, _COMPLETED = "service_started", "service_healthy", "service_completed_successfully"
_NOT_FOR_ONE_OFFS = ("container_name", "deploy", "healthcheck", "links", "networks", "restart", "scale")
_TIMEOUT_S = 120
_DEFAULT_STEMS, _SUFFIXES = ("compose", "docker-compose"), (".yml", ".yaml")


class Project(NamedTuple):
    """What `docker compose config` prints, and its warnings."""

    model: Json
    warnings: Sequence[str]


@cache
def compose_command() -> tuple[str, ...]:
    for command in (("docker", "compose"), ("docker-compose",)):
        if shutil.which(command[0]):
            done = subprocess.run([*command, "version", "--short"], capture_output=True, check=False)
            if not done.returncode and not done.stdout.startswith(b"1."):
                return command
    raise Unavailable("install Docker Compose 2 or newer, as `docker compose` or `docker-compose`; it needs no engine")


def _with_override(files: Sequence[str]) -> list[str]:
    first = Path(files[0])
    if len(files) > 1 or first.stem not in _DEFAULT_STEMS:
        return list(files)
    overrides = (str(first.with_name(f"{stem}.override{suffix}")) for stem in _DEFAULT_STEMS for suffix in _SUFFIXES)
    return [*files, *filter(os.path.isfile, overrides)][:2]


def sources_of(files: Sequence[str]) -> list[str]:
    """Return the files that Compose may read. It does not list them, so any word that names a file counts."""
    found = _with_override(files)
    for file in found:  # it grows
        if file in files or file.endswith(_SUFFIXES):
            with suppress(OSError):
                words = {".env", *re.findall(r"[\w./-]+", os.fsdecode(Path(file).read_bytes()))}
                paths = {os.path.normpath(os.path.join(os.path.dirname(file), word)) for word in words}
                found.extend(sorted(filter(os.path.isfile, paths.difference(found))))
    return found


def read_project(files: Sequence[str], profiles: Sequence[str] = ()) -> Project:
    """Read these files, and as Compose does the override file beside a single one that has a default name."""
    watched = filter(os.path.exists, sources_of(files))
    options = (*(f"--file={file}" for file in _with_override(files)), *(f"--profile={name}" for name in profiles))
    versions = (*(os.stat(file).st_ctime_ns for file in watched), frozenset(os.environ.items()))
    PROJECTS[options] = RECEIVED_PROJECTS.get(options) or _read(options, *versions)
    return Project(*json.loads(PROJECTS[options]))


@lru_cache(maxsize=16)
def _read(options: tuple[str, ...], *_versions: object) -> str:
    model, warnings = _config(*options)
    wanted = [one for kind in ("secrets", "configs") for one in model.get(kind, {}).values() if "environment" in one]
    if wanted:  # their values may come from `.env`, and span lines. Compose puts `=` before each that is set
        question = json.dumps(
            {"x-seedstorm": ["${NAME+=}${NAME}".replace("NAME", one["environment"]) for one in wanted]}
        )
        for one, value in zip(wanted, _config(*options, "--file=-", stdin=question)[0]["x-seedstorm"], strict=True):
            one["content"] = value[1:] if value else None
    return json.dumps([model, [line for line in sorted(set(warnings)) if "`version` is obsolete" not in line]])


def _config(*options: str, stdin: str = "") -> tuple[Json, list[str]]:
    try:
        done = subprocess.run(
            [*compose_command(), *options, "config", "--format=json"], input=stdin, capture_output=True,
            encoding="utf-8", errors="replace", timeout=_TIMEOUT_S, check=False,
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        raise Unavailable(f"Compose has not read it within {_TIMEOUT_S} s") from None
    lines = done.stderr.strip().splitlines()
    if done.returncode:
        errors = (plain_words(line).strip() for line in lines if "level=warning" not in line)
        raise Unavailable(f"Compose cannot read it: {' '.join(errors)}")
    model = json.loads(done.stdout.replace("$$", "$"))  # the output could be read again, so it has each `$` twice
    return model, list(map(plain_words, lines))


def _nanoseconds(duration: str | None) -> int:
    return sum(round(float(count) * _UNITS[unit]) for count, unit in re.findall(r"([\d.]+)([^\d.]+)", duration or ""))


def _literal(text: str) -> str:
    return escaped(text, has_addresses=True)


def replicas_of(service: Json) -> int:
    return int(service.get("deploy", {}).get("replicas", service.get("scale", 1)))


def aliases_of(project: Project, name: str) -> list[str]:
    """Return the further names under which the other containers find a service."""
    services = project.model["services"]
    own = services[name]
    links = (link.partition(":") for other in services.values() for link in other.get("links", ()))
    names = (
        own.get("container_name"),
        own.get("hostname"),
        *(alias for network in own.get("networks", {}).values() for alias in (network or {}).get("aliases", ())),
        *(alias for target, _, alias in links if target == name),
    )
    return [alias for alias in dict.fromkeys(names) if alias and alias != name]


def is_awaited_job(project: Project, name: str, running: Collection[str]) -> bool:
    needs = (project.model["services"][other].get("depends_on", {}).get(name, {}) for other in running)
    return any(need.get("condition") == _COMPLETED for need in needs)


def dependencies_of(services: Mapping[str, Json], name: str) -> list[str]:
    """Return the services on which `name` depends, directly or not."""
    found = [name]
    for service in found:  # it grows
        found += [other for other in services.get(service, {}).get("depends_on", ()) if other not in found]
    return found[1:]


def add_one_off(project: Project, name: str, words: Sequence[str], definitions: Mapping[str, Json]) -> None:
    """Add `docker compose run SERVICE COMMAND...` as a service. `definitions` also has the services of other profiles.

    As before `docker compose up`, only its own dependencies have started by then. All other services wait for it.
    """
    services, (origin, *command) = project.model["services"], words
    own = {key: value for key, value in deepcopy(definitions[origin]).items() if key not in _NOT_FOR_ONE_OFFS}
    own.setdefault("image", f"{project.model['name']}-{origin}")
    for needed in dependencies_of(definitions, origin):
        services.setdefault(needed, deepcopy(definitions[needed]))
    wait = {"condition": _COMPLETED, "required": True}
    earlier = [other for other, service in services.items() if "x-origin" in service]
    services[name] = own | {"x-origin": origin} | ({"command": command} if command else {})
    services[name]["depends_on"] = own.get("depends_on", {}) | dict.fromkeys(earlier[-1:], wait)
    for later in services.keys() - {name, *dependencies_of(services, name)}:
        services[later].setdefault("depends_on", {})[name] = wait


class Service:
    """One service as `parameters`. `problems` and `unused` give a reason for each key that is refused or has no effect.

    `running` are the services that run from their images, and `present` also those that the scenario replaces. The
    scenario's own parameters are `given`. `jobs` are the services that run once.
    """

    def __init__(
        self,
        project: Project,
        name: str,
        running: Collection[str],
        present: Collection[str],
        given: Mapping[str, object],
        folders: Sequence[str],
        jobs: Collection[str],
    ) -> None:
        self._jobs = jobs
        self._model = project.model
        self._name = name
        self._others = {other: project.model["services"][other] for other in running}
        self._left = {key: value for key, value in self._others[name].items() if value is not None and key[:2] != "x-"}
        self._left |= {f"deploy.{key}": value for key, value in self._left.pop("deploy", {}).items() if value}
        self.parameters: Json = {}
        self.problems: list[tuple[str, str]] = []
        self.own_refusals: dict[str, str] = {}
        """By key, those of the problems that no image and no other service has caused."""
        self.unused: dict[str, str] = {}
        self.image = self._take_image(given.get("container"), folders)
        self._take_process()
        self._take_memory()
        self._take_start(present, given)
        self._take_volumes(given)
        self._take_files("secrets", "/run/secrets")
        self._take_files("configs", "/")
        self._take_network()
        for key in self._left.keys() - {"container_name", "links", "profiles", "scale", "deploy.replicas"}:
            if reason := next((reason for reason, keys in WITHOUT_EFFECT.items() if key in keys.split()), ""):
                self.unused[key] = reason
            else:
                self._refuse(key, "this key is not simulated")

    def _refuse(self, key: str, reason: str, *, is_own: bool = True) -> None:
        if is_own:
            self.own_refusals[key] = reason
        self.problems.append((key, f"{reason}; override it in `compose.files`, or use `compose.without`"))

    def _take_image(self, given: object, folders: Sequence[str]) -> Image | None:
        """Compose names the image of a `build` after the project and the service."""
        is_built = self._left.pop("build", None) is not None
        named = self._left.pop("image", "")
        reference = self.parameters["container"] = str(given or named or f"{self._model['name']}-{self._name}")
        if not (platform := self._left.pop("platform", "amd64")).removeprefix("linux/").startswith(("amd64", "x86_64")):
            self._refuse("platform", f"expected linux/amd64, found {platform}")
        try:
            return find_image(reference, folders, is_built_here=is_built and not given)
        except Unavailable as error:
            if not given:  # else the program's own validation reports it
                origin = self._others[self._name].get("x-origin", self._name)
                advice = f"; run `docker compose build {origin}`" if is_built else ""
                self.problems.append(("build" if is_built else "image", f"{error}{advice}"))
            return None

    def _take_process(self) -> None:
        left, parameters = self._left, self.parameters
        parameters |= {
            ours: left.pop(key) for key, ours in {**_SAME, "stop_signal": "stop_signal"}.items() if key in left
        }
        parameters |= {key: list(map(_literal, left.pop(key))) for key in ("command", "entrypoint") if key in left}
        if parameters.get("command") == [] and self.image is not None:  # unlike none, it drops the image's command
            parameters.setdefault("entrypoint", list(map(_literal, self.image.config.entrypoint or ())))
        variables = left.pop("environment", {})
        parameters["environment"] = {name: _literal(value) for name, value in variables.items() if value is not None}
        for name, value in variables.items():
            if value is None and self.image is not None and name in self.image.variables:
                self.unused[f"the unsetting of {name}"] = "it keeps the image's value"
            elif "\N{REPLACEMENT CHARACTER}" in (value or ""):
                self.problems.append(("environment", f"the value of {name} is in another encoding; expected UTF-8"))
        if "stop_grace_period" in left:
            parameters["stop_grace"] = f"{_nanoseconds(left.pop('stop_grace_period'))}ns"

    def _take_memory(self) -> None:
        """Compose has converted the sizes to bytes. 0 and -1 mean no limit."""
        resources = deepcopy(self._left.pop("deploy.resources", {}))
        sizes = (resources.get("limits", {}).pop("memory", 0), self._left.pop("mem_limit", 0))
        if limit := next((int(size) for size in sizes if int(size) > 0), None):
            self.parameters["memory"] = f"{limit}B"
        if any(resources.values()):
            self._left["deploy.resources"] = resources

    def _take_start(self, present: Collection[str], given: Mapping[str, object]) -> None:
        left, parameters = self._left, self.parameters
        for name, need in left.get("depends_on", {}).items():
            if name in present and need.get("restart"):
                self.unused["depends_on.restart"] = "a service is not restarted with another"
            if name in present and not need.get("required"):
                self.unused["depends_on.required"] = "it waits for each service that is present"
        needs = {name: need["condition"] for name, need in left.pop("depends_on", {}).items() if name in present}
        parameters["depends_on"] = [name for name, condition in needs.items() if condition != _STARTED]
        parameters["starts_after"] = [name for name, condition in needs.items() if condition == _STARTED]
        awaited = {one.get("depends_on", {}).get(self._name, {}).get("condition") for one in self._others.values()}
        restart, _, attempts = left.pop("restart", "no").partition(":")
        policy = left.pop("deploy.restart_policy", {"condition": restart})
        if attempts or policy.keys() - {"condition"}:
            self.unused["the limits of restart"] = "`machines.restart` is the delay, and restarts are unlimited"
        probe = self._readiness(given, is_awaited=_HEALTHY in awaited)
        if self._name in self._jobs:
            parameters["job"] = True
            return
        parameters["supervisor"] = _SUPERVISORS.get(policy.get("condition", "any"), "never")
        times = {"interval": f"{probe.interval_ns}ns", "timeout": f"{probe.timeout_ns}ns"}
        parameters["ready"] = (
            {"after": probe.after} if probe.after else {"command": [*map(_literal, probe.command)], **times}
        )

    def _readiness(self, given: Mapping[str, object], *, is_awaited: bool) -> Probe:
        left = self._left
        config = self.image.config if self.image else Config()
        own = left.pop("healthcheck", {})
        changes: Json = {key: _nanoseconds(own[key]) for key in Healthcheck.__struct_fields__[1:] if key in own}
        if "test" in own or own.get("disable"):
            changes["test"] = ("NONE",) if own.get("disable") else tuple(own["test"])
        if "retries" in own:
            self.unused["healthcheck.retries"] = "a check is repeated until `limits.start`"
        check = structs.replace(config.healthcheck or Healthcheck(), **changes)
        protocols = [port.get("protocol") for port in left.pop("ports", ())]
        protocols += [str(port).partition("/")[2] for port in left.pop("expose", ())]
        if (own or is_awaited) and (probe := probe_of(check, config.shell)) is not None:
            return probe
        if is_awaited and self.image is not None and "ready" not in given:
            self.problems.append(("healthcheck", "another service waits until it is healthy, but it has no check"))
        line = (self.parameters.get("entrypoint"), self.parameters.get("command", ()))
        usual = usual_readiness(structs.replace(config, healthcheck=check), *line)
        return Probe(after="listen") if usual.after and set(protocols) - {"udp"} else usual

    def _take_volumes(self, given: Mapping[str, object]) -> None:
        memory = [one.partition(":") for one in self._left.pop("tmpfs", ())]
        lists: Json = {"volumes": [], "binds": [], "tmpfs": [path for path, _, _ in memory]}
        if any(options for _, _, options in memory):
            self.unused["the options of tmpfs"] = "it has the mode 1777"
        for mount in self._left.pop("volumes", ()):
            kind, source, target = mount["type"], mount.get("source", ""), os.path.normpath(mount["target"])
            if problem := self._why_unmountable(kind, source, target):
                if ("binds" if kind == "bind" else "volumes") not in given:
                    self._refuse("volumes", problem, is_own=kind != "volume" or not self._sharers(source))
            elif (
                kind == "volume"
                and "volumes" not in given
                and (filler := self._filler(source))
                and filler[0] != self._name
            ):
                path = os.path.join(filler[1]["target"], mount.get("volume", {}).get("subpath", ""))
                bind = {"target": target, "from_job": f"{filler[0]}:{path}", "read_only": bool(mount.get("read_only"))}
                lists["binds"].append(bind)
                self.parameters["depends_on"] = [*dict.fromkeys((*self.parameters["depends_on"], filler[0]))]
            elif kind == "bind":
                lists["binds"].append({"source": source, "target": target, "read_only": bool(mount.get("read_only"))})
            else:
                lists["tmpfs" if kind == "tmpfs" else "volumes"].append(target)
                declared = self._model.get("volumes", {}).get(source) or {}
                if mount.get(kind) or mount.get("read_only") or declared.keys() - {"name", "labels"}:
                    self.unused[f"the options of {target}"] = "it is writable, and new in each run"
            if kind == "bind" and self._sharers(source):
                self.unused[f"the sharing of {target}"] = "no node sees what another writes there"
        self.parameters |= lists

    def _mounts_of(self, source: str) -> list[tuple[str, Json]]:
        return [
            (name, mount)
            for name, service in self._others.items()
            for mount in service.get("volumes", ())
            if source and mount.get("source") == source
        ]

    def _sharers(self, source: str) -> list[str]:
        """Return the services that mount `source`, if several containers do and one may write."""
        mounts = self._mounts_of(source)
        names = sorted({name for name, _ in mounts})
        is_written = not all(mount.get("read_only") for _, mount in mounts)
        return names if is_written and sum(replicas_of(self._others[name]) for name in names) > 1 else []

    def _filler(self, source: str) -> tuple[str, Json] | None:
        """Return the job, with its mount, after which each other container can do with a copy of a shared volume.

        A sole other container may write to it too. Of several jobs that write in turn, each takes over from the last.
        """
        mounts = self._mounts_of(source)
        jobs = [(name, mount) for name, mount in mounts if name in self._jobs and not mount.get("read_only")]
        jobs.sort(key=lambda job: len(dependencies_of(self._others, job[0])))
        names = [name for name, _ in jobs]
        rest = [(name, mount) for name, mount in mounts if name not in names]
        is_sole = sum(replicas_of(self._others[name]) for name, _ in rest) == 1
        if (
            not jobs
            or any(
                replicas_of(self._others[name]) > 1 or mount.get("volume", {}).get("subpath") for name, mount in jobs
            )
            or not all(first in dependencies_of(self._others, second) for first, second in pairwise(names))
            or not (is_sole or all(mount.get("read_only") for _, mount in rest))
            or any(name in dependencies_of(self._others, names[-1]) for name, _ in rest)
        ):
            return None
        return jobs[max(names.index(self._name) - 1, 0) if self._name in names else -1]

    def _why_unmountable(self, kind: str, source: str, target: str) -> str:
        if kind not in ("volume", "bind", "tmpfs"):
            return f"a mount of the type {kind} is not simulated"
        if kind == "volume" and (names := self._sharers(source)) and not self._filler(source):
            return (
                f"the containers of {' and '.join(names)} share the volume {source}, but each node has its own disk "
                "(a job may fill a volume that the others mount with `:ro`)"
            )
        own = [mount for mount in self._others[self._name]["volumes"] if mount.get("source") == source]
        parts = {mount.get("volume", {}).get("subpath") for mount in own}
        if kind == "volume" and source and len(parts - {None}) < len(own) > 1:
            return f"the volume {source} is mounted at {target} and elsewhere, but a file has only one place"
        if kind == "bind" and re.fullmatch(r"/|/(dev|proc|sys)(/.*)?|.*\.sock", source) and source != "/dev/null":
            return f"{target} would be the host's {source}, but a node gets only copies of ordinary files"
        return ""

    def _take_files(self, kind: str, folder: str) -> None:
        for use in self._left.pop(kind, ()):
            source = self._model[kind][use["source"]]
            bind: Json = {"target": os.path.join(folder, use.get("target", use["source"])), "read_only": True}
            ids = [str(use.get(key) or 0) for key in ("uid", "gid")]
            for key in sorted(source.keys() & {"driver", "driver_opts", "template_driver"}):
                self._refuse(kind, f"the {key} of {use['source']} is not simulated")
            if "file" in source and os.path.exists(source["file"]):  # Compose binds it, and ignores owner and mode
                bind["source"] = source["file"]
            elif not all(map(str.isdecimal, ids)):
                self.problems.append((kind, f"expected numbers as uid and gid, found {':'.join(ids)}"))
            elif source.get("content") is not None or not source.keys() & {"file", "environment", "external"}:
                mode = use.get("mode", 0o444)
                bind |= {
                    "text": source.get("content", ""),
                    "owner": list(map(int, ids)),
                    "mode": int(mode, 8) if isinstance(mode, str) else mode,
                }
            else:
                lacking = source.get("file") or source.get("environment") or "a file in place of `external`"
                self.problems.append((kind, f"{use['source']} needs {lacking}, which is missing"))
            self.parameters["binds"].append(bind)

    def _take_network(self) -> None:
        left = self._left
        for key in ("network_mode", "ipc"):
            if (mode := left.get(key, "")).startswith(("service:", "container:")) or (key, mode) == (
                "network_mode",
                "host",
            ):
                self._refuse(key, f"found {left.pop(key)}, but each service is a node of its own")
        options = {key for network in left.get("networks", {}).values() for key in network or ()}
        if options & {"ipv4_address", "ipv6_address"}:
            self._refuse("networks", "a node cannot choose its address")
        if len(self._model.get("networks", ())) < 2 and options <= {"aliases"}:
            left.pop("networks", None)
