"""What a Linux program finds when it starts: the first content of its disk, and the files for tests and stubs."""

import hashlib
import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from sim.programs.linux.command import APP, Command, Installation, install
from sim.programs.linux.fs import image
from sim.programs.linux.fs.disk_fs import DiskFileSystem
from sim.programs.linux.fs.host_fs import HostDirectory
from sim.programs.linux.fs.layer_fs import LayeredFileSystem
from sim.programs.linux.fs.output_folder import OUTPUT_FOLDER, OutputFolder
from sim.programs.linux.fs.vfs import Directory, VNode
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.machine.file_system import FileSystem
from sim.world.units import SECOND, format_ns
from sim.world.world import ProgramSetting, Setting, World

if TYPE_CHECKING:
    from sim.programs.linux.node import LinuxNode

MakeNode = Callable[[Command, Sequence[str]], "LinuxNode"]
_SETUP_TIME_MAX = 600 * SECOND
_SETUP_CLOCK_OFFSET = -24 * 3600 * SECOND  # what `setup` has made is a day old when a run begins
_TRUST_VARIABLES = ("SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS")


class SetupFailed(Exception):
    """Its arguments are the reason, and the lines that `setup` printed."""


def equip(kernel: LinuxKernel, machine: LinuxMachine, command: Command, installation: Installation) -> dict[str, str]:
    """Give a new kernel its disk, and the files that tests and stubs need. Return the variables that name these."""
    world, variables = machine.world, {}
    files = FileSystem(machine.node, "ext4", strict_names=command.strict_names)
    if machine.lower is None:
        kernel.disk = DiskFileSystem(kernel, files, machine.attributes)
    else:
        kernel.disk = LayeredFileSystem(kernel, files, machine.attributes, machine.lower)
    if (container := installation.image) is not None:
        kernel.is_container = True
        world.host_files[f"the image {command.container}"] = str(container.file)
    kernel.memory_use.limit = command.memory_bytes
    kernel.real_files.used = world.host_files
    if world.setting.programs.has_tests:  # for programs without an SDK, such as shell scripts
        kernel.extra_files[OUTPUT_FOLDER] = OutputFolder(kernel)
        variables["ANTITHESIS_OUTPUT_DIR"] = OUTPUT_FOLDER
    if stubs := world.setting.programs.https:
        from sim.programs.containers import certificates  # it needs a library

        kernel.real_files.substitute = certificates.with_authority
        for variable, text in certificates.files_for(stubs.get(machine.node.system, ())).items():
            path = variables[variable] = f"/dev/{variable.lower()}.pem"
            kernel.extra_files[path] = text.decode()
        variables |= dict.fromkeys(_TRUST_VARIABLES, variables["SEEDSTORM_AUTHORITY"])
    return variables


def first_disk(
    command: Command,
    installation: Installation,
    *,
    folders: Sequence[str],
    expand: Callable[[str], str],
    setting: ProgramSetting,
    make_node: MakeNode,
) -> image.Image:
    """Return the content of a new disk: that of `image`, changed by `setup`, and then `files`. Raise SetupFailed."""
    files = image.from_folder(Path(installation.folder, command.image)) if command.image else {}
    files |= {} if command.container else image.of_volumes(command.volumes, installation.mounts)
    if command.setup:
        setup = Command(
            [command.setup[0], *map(expand, command.setup[1:])],
            {name: expand(text) for name, text in command.environment.items()},
            image=command.image,
            mounts=command.mounts,
            supervisor="never",
            helpers=sorted(set(command.programs)),
            volumes=command.volumes,
            tmpfs=command.tmpfs,
            container=command.container,
        )
        folders = [installation.folder, *(folders if command.container else ())]
        programs = install(setup, folders).programs, installation.image and installation.image.id
        key = (setup, programs, setting, hashlib.sha256(repr(files).encode()).hexdigest())
        files = image.cached(key, installation.folder, partial(_run_setup, setup, folders, setting, make_node))
    texts = {expand(name): expand(text) for name, text in command.files.items()}
    return image.with_texts(files, texts, command.volumes)


def _run_setup(
    command: Command, folders: Sequence[str], setting: ProgramSetting, make_node: MakeNode
) -> tuple[image.Image, Iterable[str]]:
    """Run a command in a simulation of its own. Returns the disk that it leaves, and the host's paths that it read."""
    world, actor = World(0, Setting(programs=setting)), make_node(command, folders)
    node = world.add("setup", lambda: actor)
    node.clock.jump(_SETUP_CLOCK_OFFSET)
    world.boot()
    try:
        while actor.exit_code is None and world.now < _SETUP_TIME_MAX:
            world.run_until(world.now + SECOND)
    finally:
        world.close()
    if actor.exit_code is None:
        reason = "; ".join(filter(None, (f"runs for over {format_ns(world.now)}", actor.activity())))
        raise SetupFailed(f"`setup` {reason}{actor.describe_refusals()}", actor.output())
    if actor.exit_code or actor.describe_refusals():
        raise SetupFailed(f"`setup` ends with {actor.describe_end()}", actor.output())
    kernel = actor.machine.kernel
    assert kernel is not None
    paths = [*kernel.real_files.paths_read]
    for path in (APP, *(os.path.abspath(os.path.join(folders[0], one)) for one in command.mounts)):
        top: VNode | None = kernel.root
        for name in path.split("/")[1:]:
            top = top.lookup(name) if isinstance(top, Directory) else None
        if isinstance(top, HostDirectory) and (top.children or path != APP):
            paths += _folders_seen(top)
    return image.from_disk(node.disk, actor.machine.attributes), paths


def _folders_seen(directory: HostDirectory) -> Iterator[str]:
    """Yield the folders that a program may have listed, or searched for a file that is not there yet."""
    yield directory.real
    for child in directory.children.values():
        if isinstance(child, HostDirectory):
            yield from _folders_seen(child)
