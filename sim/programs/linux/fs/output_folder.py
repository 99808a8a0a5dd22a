"""$ANTITHESIS_OUTPUT_DIR: a writable folder in memory. What is written to its sdk.jsonl counts as assertions."""

import stat
from typing import TYPE_CHECKING, Final

from sim.programs.linux.fs.memory_fs import MemoryDirectory, MemoryFile
from sim.programs.linux.fs.vfs import Attributes, Entry, VNode
from sim.programs.promises.assertion_file import ASSERTION_FILE

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

OUTPUT_FOLDER: Final = ASSERTION_FILE + ".d"
_SDK_FILE = "sdk.jsonl"


def _report(kernel: "LinuxKernel", data: bytes) -> None:
    assert kernel.current is not None
    kernel.observer.on_assertions(kernel.current.process.pid, data)


class _OutputFile(MemoryFile):
    def __init__(self, kernel: "LinuxKernel", attributes: Attributes, folder: "OutputFolder") -> None:
        super().__init__(kernel, attributes)
        self._kernel, self._folder = kernel, folder
        self.device = folder.device

    def write(self, offset: int, data: bytes) -> int:
        count = super().write(offset, data)
        if self._folder.entries.get(_SDK_FILE) is self:
            _report(self._kernel, data)
        return count


class OutputFolder(MemoryDirectory):
    """The directory is empty at each start, because a harness that finds sdk.jsonl assumes that setup was reported."""

    def __init__(self, kernel: "LinuxKernel") -> None:
        super().__init__(kernel, Attributes(stat.S_IFDIR | 0o777), None, "")
        self.device = 9

    def create(self, name: str, attributes: Attributes) -> VNode:
        if not stat.S_ISREG(attributes.mode):
            return super().create(name, attributes)
        file = self.entries[name] = _OutputFile(self._kernel, attributes, self)
        return file

    def rename(self, name: str, node: VNode, target: Entry) -> None:
        super().rename(name, node, target)
        if target.directory is self and target.name == _SDK_FILE and isinstance(node, MemoryFile):
            _report(self._kernel, node.read(0, node.size()))
