"""Describes a Linux program that runs as a node, and finds it on the host. `linux/` runs it.

This module can be imported on any platform.
"""

import os
import re
import shutil
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from glob import glob
from pathlib import Path
from typing import Final, NamedTuple

from sim.model import CURRENT_FOLDERS
from sim.programs.containers.images import Image
from sim.programs.containers.options import ContainerOptions, command_line, signal_number
from sim.programs.containers.options import Probe as Probe
from sim.programs.containers.references import find_image
from sim.programs.host import Unavailable
from sim.programs.linux.shell_scripts import programs_named
from sim.programs.linux.x86_64.build import built_parts
from sim.programs.supervised import Supervisor

APP: Final = "/app"
"""Where a program sees the scenario's folder."""
CHANGED_BY_RUNS: Final = ("__pycache__", "runs", ".git")
"""What is hidden in that folder, so that one run leaves nothing for the next to see."""
_SERVERS = "/srv"  # where it sees what `make servers` has unpacked
_STANDARD_PATH = ("/usr/local/bin", "/usr/bin", "/bin", "/usr/local/sbin", "/usr/sbin", "/sbin")
_PACKAGE_PATH = ("/usr/bin", "/usr/sbin", "/usr/lib/postgresql/*/bin")
_SYMLINKS_MAX = 40
_SOURCE_SUFFIXES = (".py", ".js", ".mjs", ".cjs", ".rb", ".php", ".lua", ".sh", ".sql", ".jar", ".class", ".conf")
_OWN_FOLDERS = re.compile(r"/(|app|etc|run|tmp|var|var/run|var/tmp|dev|dev/shm|(data|proc|sys)(/.*)?)")
"""The paths at which a node has something of its own, so that no mount would show."""
_users_path: ContextVar[Sequence[str] | None] = ContextVar("users_path", default=None)
_RESERVED_IN_CONTAINERS = re.compile(r"/+(|dev|(proc|sys)(/.*)?)")
_RESERVED_FOLDERS = re.compile(r"/+(|etc|dev|usr|(usr/)?(s?bin|lib|lib64)|(data|proc|sys)(/.*)?)")


@dataclass(frozen=True)
class Command:
    """A Linux program and its configuration. docs/reference/servers.md describes the fields and their placeholders."""

    arguments: Sequence[str]
    environment: Mapping[str, str] = field(default_factory=dict)
    files: Mapping[str, str] = field(default_factory=dict)
    image: str = ""
    setup: Sequence[str] = ()
    ready: int | str | Probe | None = None
    depends_on: Sequence[str] = ()
    mounts: Sequence[str] = ()
    supervisor: Supervisor = "on-failure"
    strict_names: bool = False
    cpus: int = 1
    strace: bool = False
    leader: tuple[str, str] | None = None
    """Regular expressions for the lines of output with which the program becomes the leader, and ceases to be it."""
    helpers: Sequence[str] = ()
    """Further programs that it executes by name. Their folders join its PATH."""
    job: bool = False
    volumes: Sequence[str] = ()
    tmpfs: Sequence[str] = ()
    stdin: str | None = None
    container: str = ""
    """The name or path of an image. The node then has its software, and none of the host's."""
    container_options: ContainerOptions | None = None
    """With these, the image runs as in Docker. Without, the node has its usual user, /data and /app."""
    starts_after: Sequence[str] = ()
    stop_signal: str = ""
    stop_grace_ns: int | None = None
    is_idle: bool = False
    """Whether the node starts no process by itself, and only waits for test commands."""
    remedies: Mapping[str, str] = field(default_factory=dict)
    """What a failed `recovery` advises, by a text that the program has printed before it exited."""
    memory_bytes: int | None = None
    """The memory limit that it sees."""

    @property
    def probe(self) -> Sequence[str]:
        """The command that tests whether the program is ready, if any."""
        return self.ready.command if isinstance(self.ready, Probe) else ()

    @property
    def programs(self) -> tuple[str, ...]:
        return (*self.arguments[:1], *self.setup[:1], *self.probe[:1], *self.helpers)


class Mount(NamedTuple):
    """A folder or file of the host at `real`, seen at `path`. Files and folders named in `hidden` are left out."""

    path: str
    real: str
    hidden: tuple[str, ...] = ()


class Installation(NamedTuple):
    """What a command needs of the host. `programs` maps the names of its programs to their paths on the node."""

    programs: Mapping[str, str]
    mounts: tuple[Mount, ...]
    environment: Mapping[str, str]
    folder: str
    image: Image | None = None


def _servers_folder() -> str:
    return os.path.realpath(os.environ.get("SEEDSTORM_SERVERS") or Path(__file__).parents[3] / ".servers")


@contextmanager
def searching(path: Sequence[str]) -> Iterator[None]:
    """Look for programs in the folders of `path`, and only then beside the Python that runs the simulator."""
    token = _users_path.set(path)
    try:
        yield
    finally:
        _users_path.reset(token)


def _search_path() -> Iterator[str]:
    """Yield the host's folders of programs. By default those of this Python come first, as if it were activated."""
    own = os.path.dirname(sys.executable)
    if (given := _users_path.get()) is None:
        yield own
    path = os.get_exec_path() if given is None else (*given, own)
    for root, patterns in ((_servers_folder(), _PACKAGE_PATH), ("", (*path, *_PACKAGE_PATH))):
        for pattern in patterns:
            versions = glob(root + pattern) if "*" in pattern else [root + pattern]
            yield from sorted(versions, key=lambda folder: (len(folder), folder), reverse=True)


def find_program(name: str, folders: Sequence[str] = ()) -> str | None:
    """Return the host's path of a program that is on PATH or in one of `folders`, or None."""
    name = name.replace(APP + "/", "./", name.startswith(APP + "/"))
    beside = [name] if os.path.isabs(name) else [os.path.normpath(os.path.join(folder, name)) for folder in folders]
    on_path = None if "/" in name else shutil.which(name, path=os.pathsep.join(_search_path()))
    if on_path:
        return os.path.abspath(on_path)
    return next((path for path in beside if os.path.isfile(path) and os.access(path, os.X_OK)), None)


def scenario_folders() -> list[str]:
    """Return the folders in which a model's `validate` looks for the files that its parameters name."""
    return [os.path.abspath(folder) for folder in CURRENT_FOLDERS or sys.path]


def command_problems(command: Command) -> Iterator[tuple[str, str]]:
    """Yield (parameter, message) for each reason why the command cannot run, for a model's `validate`."""
    folders = scenario_folders()
    try:
        built_parts()
    except Unavailable as error:
        yield "command", str(error)
        return
    yield from _container_problems(command, folders) if command.container else ()
    for name in () if command.container else command.programs:
        key = "setup" if name in command.setup[:1] else "ready" if name in command.probe[:1] else "command"
        real = find_program(name, folders)
        if real is None:
            hint = "; write its arguments as a list" if " " in name else "; install it, or give its path"
            yield key, f"there is no executable {name!r} on PATH or beside the scenario{hint}"
        elif real.startswith("/data/") and find_program(name) and not real.startswith(_servers_folder() + "/"):
            yield key, f"{real} is hidden by the node's own /data; expected a program that is installed elsewhere"
    yield from _path_problems(command, folders) if command.container_options is None else ()
    environment = [*command.environment, *command.environment.values()]
    for key, texts in (("command", command.arguments), ("setup", command.setup), ("environment", environment)):
        yield from ((key, f"expected a text without a NUL character, found {text!r}") for text in texts if "\0" in text)
    for name in command.environment:
        if not name or "=" in name:
            yield "environment", f"expected the name of a variable, found {name!r}"
    if isinstance(command.ready, str) and (not command.ready or "\n" in command.ready):
        yield "ready", f"expected a port or a part of one line, found {command.ready!r}"
    if command.job and command.ready is not None:
        yield "ready", "a job is ready when it has ended; remove one of `job` and `ready`"


def image_of(command: Command, folders: Sequence[str]) -> Image | None:
    return find_image(command.container, folders) if command.container else None


def find_source(name: str, folders: Sequence[str]) -> str:
    """Return the host's path for the source of a bind. It may be missing."""
    paths = [os.path.join(folder, name) for folder in folders]
    return next(filter(os.path.exists, paths), paths[0])


def _container_problems(command: Command, folders: Sequence[str]) -> Iterator[tuple[str, str]]:
    options = command.container_options
    try:
        image = find_image(command.container, folders)
        signal_number(image.config.stop_signal or "TERM")
        if options is None:
            _install_from(image, command, "", set())
            return
    except (Unavailable, ValueError) as error:
        yield "container", str(error)
        return
    if not command_line(image.config, options.entrypoint, command.arguments):
        yield "container", f"{command.container} has neither an entrypoint nor a command; give it a `command`"
    for source in (find_source(bind.source, folders) for bind in options.binds if bind.source):
        if os.path.exists(source) and not os.access(source, os.R_OK):
            yield "binds", f"you may not read {source}; if it holds a database, list its target under `volumes` instead"


def _path_problems(command: Command, folders: Sequence[str]) -> Iterator[tuple[str, str]]:
    for key, paths in (("image", [command.image] if command.image else []), ("mounts", command.mounts)):
        for path in paths:
            found = [real for folder in folders if os.path.exists(real := os.path.join(folder, path))]
            if key == "mounts" and _OWN_FOLDERS.fullmatch(os.path.normpath(path)):
                yield key, f"a node has its own {path}; expected another folder of the host"
            elif not found:
                yield key, f"there is no {path!r} {'on this machine' if os.path.isabs(path) else 'beside the scenario'}"
            elif key == "image" and not any(map(os.path.isdir, found)):
                yield key, f"expected a folder, found the file {path!r}"
    for name in command.files:
        first = name_on_disk(name).partition("/")[0]
        is_in_volume = any(_is_below(name_on_disk(name), volume) for volume in command.volumes)
        if (first in ("", ".", "..") and not is_in_volume) or name.endswith("/") or "\0" in name:
            hint = "; other folders must be among `volumes`" if name.startswith("/") else ""
            yield "files", f"expected the name of a file below /data, found {name!r}{hint}"
    for key, paths in (("volumes", command.volumes), ("tmpfs", command.tmpfs)):
        for path in paths:
            above = [volume for volume in command.volumes if _is_below(path, volume)]
            if problem := writable_path_problem(path):
                yield key, problem
            elif above or (key == "tmpfs" and path in command.volumes):
                yield key, f"{path} is already on the disk, in the volume {[*above, path][0]}"


def writable_path_problem(path: str, *, in_container: bool = False) -> str:
    """Return the reason why a path cannot be used in `volumes` or `tmpfs`, or an empty string if it can."""
    if not path.startswith("/") or path != os.path.normpath(path) or "\0" in path or ":" in path:
        return f"expected an absolute path on the node, such as /var/lib/web, found {path!r}"
    if (_RESERVED_IN_CONTAINERS if in_container else _RESERVED_FOLDERS).fullmatch(path):
        return f"a node needs its own {path}; expected another folder, such as /var/lib/web"
    return ""


def _is_below(path: str, folder: str) -> bool:
    return path.startswith(folder + "/")


def name_on_disk(path: str) -> str:
    """Return a key of `files` as the disk names it: relative to /data, or absolute in a volume."""
    return os.path.normpath(path.removeprefix("/data/"))


def install(command: Command, folders: Sequence[str]) -> Installation:
    """Decide what the program sees of the host. `folders` are those near the scenario, the likeliest first."""
    folder = _app_folder(command, folders)
    mounts = {Mount(APP, folder, CHANGED_BY_RUNS)}
    mounts |= {
        Mount(path, os.path.realpath(path))
        for path in (os.path.abspath(os.path.join(folder, one)) for one in command.mounts)
    }
    if (image := image_of(command, folders)) is not None:
        return _install_from(image, command, folder, mounts)
    programs = {name: _show_program(name, folder, mounts) for name in command.programs}
    paths = [*programs.values(), *(os.path.realpath(programs[name]) for name in command.helpers)]
    own_folders = [folder for folder in map(os.path.dirname, reversed(paths)) if folder not in _STANDARD_PATH]
    search_path = [*own_folders, *_STANDARD_PATH]
    if "PATH" not in command.environment:
        search_path = [*_folders_for_scripts(command, folder, search_path, mounts), *search_path]
    environment = {}
    if any(mount.path == _SERVERS for mount in mounts):
        environment["LD_LIBRARY_PATH"] = f"{_SERVERS}/usr/lib/x86_64-linux-gnu"
    environment["PATH"] = ":".join(dict.fromkeys(search_path))
    return Installation(programs, tuple(sorted(mounts)), environment, folder)


def _install_from(image: Image, command: Command, folder: str, mounts: set[Mount]) -> Installation:
    programs = {name: name if name.startswith(APP + "/") else image.which(name) or "" for name in command.programs}
    if missing := [name for name, path in programs.items() if not path]:
        raise Unavailable(f"the image {command.container} has no program {missing[0]!r}")
    search_path = dict.fromkeys((*image.variables["PATH"].split(":"), *map(os.path.dirname, programs.values())))
    variables = {name: value for name, value in image.variables.items() if name != "HOME"}
    return Installation(programs, tuple(sorted(mounts)), {**variables, "PATH": ":".join(search_path)}, folder, image)


def _show_program(name: str, folder: str, mounts: set[Mount]) -> str:
    """Add the mounts that a program needs, and return its path on the node."""
    real, servers = find_program(name, [folder]), _servers_folder()
    if real is None:
        raise Unavailable(f"there is no executable {name!r} on PATH or in {folder}")
    mounts |= set(map(_mount_in_place, _interpreter(real)))
    if real.startswith(servers + "/"):
        mounts.add(Mount(_SERVERS, servers))
        return _SERVERS + real.removeprefix(servers)
    if real.startswith(folder + "/") and find_program(name) is None:
        return APP + real.removeprefix(folder)
    mounts |= set(map(_mount_in_place, _prefixes(real)))
    return real


def _mount_in_place(path: str) -> Mount:
    return Mount(path, os.path.realpath(path) if os.path.isdir(path) else path)


def _folders_for_scripts(command: Command, folder: str, search_path: Sequence[str], mounts: set[Mount]) -> list[str]:
    """Return the folders to put first on PATH, so that a name in a script means the program that `command` would run.

    A script whose names all do so already keeps its PATH, and with it its fingerprint.
    """

    def find_file(name: str) -> str | None:
        beside = os.path.join(folder, name.removeprefix(APP + "/"))
        return beside if "/" in name or os.path.isfile(beside) else find_program(name)

    lines = filter(None, (command.arguments, command.setup, command.probe))
    names = {name for line in lines for name in programs_named(line, find_file)}
    found = {name: real for name in sorted(names) if (real := find_program(name))}
    on_host = ":".join(one.replace(_SERVERS, _servers_folder(), one.startswith(_SERVERS + "/")) for one in search_path)
    if all(_is_same_program(real, shutil.which(name, path=on_host)) for name, real in found.items()):
        return []
    order = list(map(os.path.abspath, _search_path()))
    in_order = sorted(found, key=lambda name: order.index(os.path.dirname(found[name])))
    return [os.path.dirname(_show_program(name, folder, mounts)) for name in in_order]


def _is_same_program(one: str, other: str | None) -> bool:
    """A link does not count: a Python finds its virtual environment by the path under which it was started."""
    return other is not None and os.path.samefile(os.path.dirname(one), os.path.dirname(other))


def input_files(command: Command, folders: Sequence[str]) -> Iterator[str]:
    """Yield the command's programs, the files that it names, and the source files in its /app."""
    if (image := image_of(command, folders)) is not None:
        yield str(image.file)
    if command.container_options is not None:
        for source in (find_source(bind.source, folders) for bind in command.container_options.binds if bind.source):
            yield from filter(os.path.isfile, (source, *_files_below(source)))
        return
    folder = _app_folder(command, folders)
    yield from filter(None, (find_program(name, [folder]) for name in command.programs if image is None))
    for pattern in _named_in_app(command):
        yield from (os.path.join(folder, name) for name in glob(pattern, root_dir=folder))
    if command.image:
        yield from _files_below(os.path.join(folder, command.image))
    yield from (path for path in _files_below(folder) if path.endswith(_SOURCE_SUFFIXES))


def _files_below(top: str) -> Iterator[str]:
    """Leave out hidden folders, saved runs and installed libraries."""
    for folder, children, names in os.walk(top):
        skipped = (*CHANGED_BY_RUNS, "site-packages", "node_modules")
        children[:] = [name for name in children if name[0] != "." and name not in skipped]
        yield from (os.path.join(folder, name) for name in names)


def _named_in_app(command: Command) -> list[str]:
    """Return the paths below /app that the command names, as patterns."""
    words = " ".join(
        (*command.arguments, *command.setup, *command.probe, *command.environment.values(), *command.files.values())
    )
    return re.findall(rf"(?<![\w/]){APP}/([\w./*-]+)", re.sub(r"{[\w:.-]+}", "*", words))


def _app_folder(command: Command, folders: Sequence[str]) -> str:
    """Return the first folder that has most of what the command names. `sim shrink` writes scenarios elsewhere."""
    named = _named_in_app(command)
    words = " ".join((*command.arguments, *command.environment.values()))
    if APP in re.split(r"[\s:=]", words):  # as in PYTHONPATH=/app, so the arguments may name modules
        modules = {word.partition(":")[0].partition(".")[0] for word in command.arguments}
        named += [name + suffix for name in modules if name.isidentifier() for suffix in (".py", "/*.py")]
    needed = [command.image, *command.mounts, *(name for name in command.programs if find_program(name) is None)]

    def count_found(folder: str) -> tuple[int, int]:
        return (
            sum(os.path.exists(os.path.join(folder, name)) for name in needed),
            sum(bool(glob(pattern, root_dir=folder)) for pattern in named),
        )

    return max(folders, key=count_found)


def _interpreter(path: str) -> Iterable[str]:
    """Return the folders of the interpreter that a script names, such as the Python of another environment."""
    with suppress(OSError), open(path, "rb") as file:
        named = re.match(rb"#! *(/\S+)", file.readline(256))
        if named and os.path.dirname(interpreter := os.fsdecode(named[1])) not in _STANDARD_PATH:
            return _prefixes(interpreter)
    return ()


def _prefixes(path: str) -> Iterator[str]:
    """Yield the folders that a program was installed into: that of its path, and those of the links behind it."""
    if path.startswith(sys.prefix + "/"):
        yield from (sys.prefix, sys.base_prefix, os.path.realpath(sys.base_prefix))
    for _ in range(_SYMLINKS_MAX):
        folder = os.path.dirname(path)
        yield from (path, os.path.dirname(folder) if os.path.basename(folder) in ("bin", "sbin") else folder)
        if not os.path.islink(path):
            return
        path = os.path.normpath(os.path.join(folder, os.readlink(path)))
