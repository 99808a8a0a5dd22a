"""The actor that runs an image as Docker would: with its entrypoint, variables, user and volumes, and as pid 1."""

import os
import stat
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from errno import ENOENT

from msgspec import structs

from sim.programs.containers.options import Bind, command_line, signal_number, usual_readiness
from sim.programs.host import Unavailable
from sim.programs.linux.calls import Errno
from sim.programs.linux.command import Command, Installation, find_source, image_of
from sim.programs.linux.credentials import CONTAINER_CAPABILITIES, Credentials
from sim.programs.linux.fs.container_fs import ENGINE, ContainerRoot
from sim.programs.linux.fs.image import StoredFile
from sim.programs.linux.fs.job_volumes import JobFolder
from sim.programs.linux.fs.layer_fs import LayeredFileSystem
from sim.programs.linux.fs.vfs import Directory, Regular, walk
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.tasks import INIT
from sim.programs.machine import name_server
from sim.programs.machine.addresses import DOCKER_NAME_SERVER, NAME_SERVER
from sim.programs.machine.machine import Machine
from sim.programs.placeholders import escaped

_PID_BEHIND_INIT = 7  # as with Docker's tini


class ContainerNode(LinuxNode):
    """One incarnation of a container. A restart keeps its layer, and a deployment only its volumes."""

    advice_on_exit = "check its command, its variables and its volumes"
    advice_on_exec = "the image must hold it for x86-64, with the interpreter that it names"

    def __init__(self, command: Command, folders: Sequence[str], expand: Callable[[str, Machine], str]) -> None:
        image = image_of(command, folders)
        assert image is not None
        assert command.container_options is not None
        self._container, self._options = image, command.container_options
        config, entrypoint = image.config, command.container_options.entrypoint
        ready = command.ready
        if ready is None and not command.job:
            ready = usual_readiness(config, entrypoint, command.arguments)
            ready = ready._replace(command=_literal(ready.command))
        literal = structs.replace(config, entrypoint=_literal(config.entrypoint), cmd=_literal(config.cmd))
        arguments = command_line(literal, entrypoint, command.arguments)
        super().__init__(replace(command, arguments=arguments, ready=ready), folders, expand)
        self.stop_signal = signal_number(command.stop_signal or config.stop_signal or "TERM")
        self._home = "/"

    @property
    def has_volumes(self) -> bool:
        volumes = {*map(_absolute, self._container.config.volumes or ()), *self._command.volumes}
        return bool(volumes.difference(self._command.tmpfs))

    def _install(self) -> Installation:
        return Installation({}, (), self._container.variables, self._folders[0], self._container)

    def _image(self) -> dict[str, StoredFile]:
        return {}

    def _mount(self, kernel: LinuxKernel, *, is_new_disk: bool) -> Directory:
        command, options, config = self._command, self._options, self._container.config
        assert isinstance(kernel.disk, LayeredFileSystem)
        self.machine.name_servers = ((NAME_SERVER, name_server.PORT), (DOCKER_NAME_SERVER, name_server.PORT))
        kernel.host = self._expand(options.hostname, self.machine) or kernel.host
        kernel.count_ids_from(_PID_BEHIND_INIT if options.init else INIT)
        workdir = _absolute(options.workdir or config.working_dir or "/")
        texts = zip(self._expanded(command.files), self._expanded(command.files.values()), strict=True)
        binds = [
            *(bind._replace(source=bind.source and find_source(bind.source, self._folders)) for bind in options.binds),
            *(Bind(_absolute(os.path.join(workdir, name)), text=text) for name, text in texts),
        ]
        files = ContainerRoot(kernel, kernel.disk, is_new=is_new_disk, read_only=options.read_only)
        files.mount([*map(_absolute, config.volumes or ()), *command.volumes], command.tmpfs, binds, self._job_folder)
        kernel.root = files.root
        kernel.credentials, self._home = _log_in(files.root, options.user or config.user or "0")
        return files.directory(workdir)

    def _job_folder(self, reference: str) -> JobFolder:
        system, _, path = reference.partition(":")
        job = next((node for node in self._node._world.nodes.values() if node.system == system), None)
        machine = job and job.machine
        if not (isinstance(machine, LinuxMachine) and machine.lower and machine.health.has_succeeded):
            raise Unavailable(f"`from_job` names {system!r}; expected a job with a `container`, and in `depends_on`")
        return JobFolder(machine.lower, machine.node.disk.volume, path)

    def _usual_environment(self) -> dict[str, str]:
        assert self._kernel is not None
        return {"HOME": self._home, "HOSTNAME": self._kernel.host}

    def _locate(self, name: str) -> tuple[str, str]:
        kernel = self._kernel
        assert kernel is not None
        name = self._expand(name, self.machine)
        if "/" in name:
            return name, name
        for folder in self._environment()["PATH"].split(":"):
            with suppress(Errno):
                node = walk(kernel.root, self._data, path := os.path.join(folder, name), kernel.credentials).existing()
                if node.kind == stat.S_IFREG and node.permits(kernel.credentials, os.X_OK):
                    return path, name
        raise Errno(ENOENT)

    def terminate(self) -> None:
        if self.machine.lower is not None:
            self.machine.lower.is_outdated = True
        super().terminate()

    def on_all_ready(self) -> None:
        """Write back what the entrypoint has installed. `count_from: boot` tests that too."""
        if self._kernel is not None:
            self._kernel.disk.collect_stores()
        volume = self.disk.volume
        volume.persist_changes(volume.pop_all_pending())
        volume.count_dirty_bytes()

    def _why_it_cannot_run(self, code: int) -> str:
        """Many containers exit until another one listens, and count on being restarted."""
        return self.advice_on_exit if code and self._would_always_fail() else ""


def _literal(words: Sequence[str] | None) -> tuple[str, ...]:
    """An image's own texts have no placeholders."""
    return tuple(escaped(word, has_addresses=True) for word in words or ())


def _absolute(path: str) -> str:
    return os.path.normpath("/" + path.lstrip("/"))


def _table(root: Directory, path: str, width: int) -> list[list[str]]:
    """Read /etc/passwd or /etc/group. An image may have neither."""
    with suppress(Errno):
        if isinstance(file := walk(root, root, path, ENGINE).node, Regular):
            rows = (line.split(":") for line in os.fsdecode(file.read(0, file.size())).splitlines())
            return [row for row in rows if len(row) >= width and row[2].isdecimal()]
    return []


def _log_in(root: Directory, text: str) -> tuple[Credentials, str]:
    """Return the credentials and the home for `USER[:GROUP]`, each a name or a number."""
    user, _, group = text.partition(":")
    groups = _table(root, "/etc/group", 4)
    rows = (row for row in _table(root, "/etc/passwd", 6) if (user or "0") in (row[0], row[2]))
    name, _, user_id, group_id, _, home, *_ = next(rows, ["", "", user or "0", "0", "", "/"])
    if group:
        group_id = next((row[2] for row in groups if row[0] == group), group)
    for number, file in ((user_id, "passwd"), (group_id, "group")):
        if not number.isdecimal() or int(number) >= 1 << 31:
            raise Unavailable(f"it is to run as {text!r}, but the image's /etc/{file} has no {number!r}")
    others = {int(row[2]) for row in groups if name and not group and name in row[3].split(",")}
    every_group = tuple(sorted({int(group_id), *others}))
    return Credentials.of(int(user_id), int(group_id), every_group, CONTAINER_CAPABILITIES), home or "/"
