"""Read-only files and directories whose content is generated when a program accesses them."""

import os
import stat
import zlib
from collections.abc import Callable, Mapping
from typing import NamedTuple, TypeAlias

from sim.programs.linux.fs.vfs import Attributes, Directory, Regular, VNode

_PROC_DEVICE = 4


class Link(NamedTuple):
    """A symbolic link in a generated tree."""

    target: str


Tree: TypeAlias = "str | Link | VNode | Mapping[str, Tree] | Callable[[], Tree]"
"""The text of a file, a link, a node, the entries of a directory, or a function that returns one of these."""


class GeneratedFile(Regular):
    """A file whose text is generated at lookup, and again whenever a program reads from offset 0."""

    content = b""
    tree: Tree = ""

    def read(self, offset: int, size: int) -> bytes:
        if not offset and callable(self.tree):
            self.content = os.fsencode(str(self.tree()))
        return self.content[offset : offset + size]

    def size(self) -> int:
        return 0 if self.device == _PROC_DEVICE else len(self.content)


class GeneratedDirectory(Directory):
    """A directory whose entries are generated at each access."""

    tree: Tree

    def _entries(self) -> Mapping[str, Tree]:
        entries = self.tree() if callable(self.tree) else self.tree
        assert isinstance(entries, Mapping)
        return entries

    def lookup(self, name: str) -> VNode | None:
        tree = self._entries().get(name)
        return None if tree is None else generate(tree, self, name)

    def names(self) -> list[str]:
        return list(self._entries())


def generate(tree: Tree, parent: Directory, name: str) -> VNode:
    path = os.path.join(parent.path, name)
    value = tree() if callable(tree) else tree
    number = zlib.crc32(os.fsencode(path))
    node: VNode
    if isinstance(value, VNode):
        return value
    if isinstance(value, Link):
        node = VNode(number, Attributes(stat.S_IFLNK | 0o777, target=value.target))
    elif isinstance(value, str):
        node = GeneratedFile(number, Attributes(stat.S_IFREG | 0o444))
        node.content = os.fsencode(value)
        node.tree = tree
    else:
        node = GeneratedDirectory(number, Attributes(stat.S_IFDIR | 0o555), parent, name)
        node.tree = tree
    node.read_only = True
    node.device = _PROC_DEVICE if path.startswith("/proc") else parent.device
    return node
