"""A container's disk as plain data, without any path of the host, and the way back."""

import hashlib
import os
from collections.abc import Mapping, Sequence
from dataclasses import replace

from msgspec import Struct

from sim.programs.containers.images import Image, folder_of
from sim.programs.linux.fs.layer_fs import InImage, Lower, OnHost, Original
from sim.programs.linux.fs.vfs import Attributes
from sim.programs.linux.linux_machine import LinuxMachine
from sim.world.disk.inode import Inode

Place = tuple[int, str]
"""A path of the host: the index of a bind's source, and the path from there."""


class SavedOriginal(Struct, array_like=True):
    """What lies under an inode: a file of the image at `in_image`, one of the host, or neither.

    `in_layers` is the place of its content among the unpacked layers, if that has not been copied up.
    """

    in_image: str | None
    on_host: tuple[Place, list[str]] | None
    in_layers: str
    is_copied_up: bool
    sha256: str
    links: int
    seen: dict[str, int | None]
    first_attributes: Attributes | None


class SavedInode(Struct, array_like=True):
    """`content` is the SHA-256 of its data. The rest of its `size` reads as zeros."""

    number: int
    attributes: Attributes
    content: str
    size: int
    original: SavedOriginal | None


class SavedDisk(Struct, array_like=True):
    """Files are referred to by their inode numbers."""

    inodes: list[SavedInode]
    names: dict[str, int]
    last_number: int
    mounts: list[str]


def place_of(path: str, sources: Sequence[str]) -> Place:
    index = next(index for index, source in enumerate(sources) if (path + "/").startswith(source.rstrip("/") + "/"))
    return index, path.removeprefix(sources[index])


def save(machine: LinuxMachine, sources: Sequence[str], contents: dict[str, bytes]) -> SavedDisk:
    """Describe the files as they read now, and add their data to `contents`. `sources` are those of the binds."""
    lower, volume, layers = machine.lower, machine.node.disk.volume, f"{folder_of('layers')}/"
    assert lower is not None
    inodes, saved = [*dict.fromkeys((lower.root, *volume.files.values()))], []
    known = set(inodes)
    for inode in inodes:  # it grows
        below = None
        if (original := lower.originals.get(inode.number)) is not None:
            further = [child for child in original.seen.values() if child is not None and child not in known]
            inodes += further
            known.update(further)
            is_bound = isinstance(original, OnHost)
            below = SavedOriginal(
                original.path if isinstance(original, InImage) else None,
                (place_of(original.source, sources), [*original.hidden]) if isinstance(original, OnHost) else None,
                "" if is_bound else original.real.removeprefix(layers),
                not original.real,
                original.sha256,
                original.links,
                {name: None if child is None else child.number for name, child in original.seen.items()},
                lower.first_attributes.get(inode.number),
            )
        content = hashlib.sha256(inode.cached).hexdigest()
        contents.setdefault(content, bytes(inode.cached))
        saved.append(SavedInode(inode.number, machine.attributes[inode.number], content, inode.size, below))
    names = {name: inode.number for name, inode in volume.files.items()}
    return SavedDisk(saved, names, volume._last_inode_number, sorted(lower.mounts))


def restore(
    disk: SavedDisk, machine: LinuxMachine, image: Image, sources: Sequence[str], contents: Mapping[str, bytes]
) -> None:
    """Put the files on the empty disk of a machine, durably."""
    lower, volume, layers = Lower(image, machine.attributes), machine.node.disk.volume, folder_of("layers")
    inodes = {saved.number: Inode(saved.number) for saved in disk.inodes} | {lower.root.number: lower.root}
    for saved in disk.inodes:
        inode = inodes[saved.number]
        inode.fill(contents[saved.content])
        inode.extended_to = inode.durable_extended_to = saved.size
        attributes = machine.attributes[saved.number] = replace(saved.attributes)
        if (below := saved.original) is None:
            continue
        original = Original(attributes)
        if below.on_host is not None:
            (index, rest), hidden = below.on_host
            original = OnHost(sources[index] + rest, hidden)
        elif below.in_image is not None:
            original = InImage(image, below.in_image)
        if below.in_layers or below.is_copied_up:
            original.real = below.in_layers and os.path.join(layers, below.in_layers)
        original.attributes, original.sha256, original.links = attributes, below.sha256, below.links
        original.seen = {name: None if number is None else inodes[number] for name, number in below.seen.items()}
        lower.originals[saved.number] = original
        if below.first_attributes is not None:
            lower.first_attributes[saved.number] = replace(below.first_attributes)
    lower.mounts = set(disk.mounts)
    volume.directory.durable = {name: inodes[number] for name, number in disk.names.items()}
    volume.reload_names()
    volume._last_inode_number = disk.last_number
    machine.lower, machine.imaged_disk = lower, machine.node.disk.replacements
