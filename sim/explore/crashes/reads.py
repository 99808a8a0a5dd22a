"""Records what a check learns about its disk and its input, so that its verdict can be reused for other disks.

A check is deterministic. If another disk gives the same answer to every question that the check has asked, then the
check would run the same way on that disk. File times and the disk's free space are not compared.
"""

from collections import Counter
from collections.abc import Hashable
from typing import Final, Generic, Literal, NamedTuple, TypeVar

from sim.explore.crashes.commands import OUTPUT_FILE
from sim.explore.crashes.disks import SavedDisk
from sim.programs.linux.kernel import LinuxKernel
from sim.world.disk.inode import Inode

T = TypeVar("T")

END: Final = 1 << 62
_RANGES_PER_FILE_MAX = 256
"""After this many different reads of a file, the check counts as reading all of it."""
_STARTUP_PERCENT = 80
"""A snapshot is taken at the first question that follows this share of the calls before the first use of data."""


class Question(NamedTuple):
    """Something that a program can learn. `name` is a name on the disk, or OUTPUT_FILE for the check's input."""

    kind: Literal["entry", "listing", "all entries", "size", "data"]
    name: str = ""
    start: int = 0
    end: int = 0


Reads = tuple[tuple[Question, Hashable], ...]
"""Questions and their answers, in the order in which they were first asked."""


class Case:
    """All that a check gets: a disk, and what the workload had printed."""

    def __init__(self, disk: SavedDisk, printed: bytes) -> None:
        self.disk = disk
        self.printed = printed
        self._links: dict[int, tuple[str, ...]] = {}

    def answer(self, question: Question) -> Hashable:
        kind, name, start, end = question
        if name == OUTPUT_FILE:
            return len(self.printed) if kind == "size" else self.printed[start:end]
        if kind == "entry":
            return self._entry(name if name in self.disk else name + "/")
        if kind == "all entries":
            return tuple(map(self._entry, sorted(self.disk)))
        if kind == "listing":
            below = (other[len(name) :].removesuffix("/") for other in self.disk if other.startswith(name))
            return tuple(sorted(child for child in below if child and "/" not in child))
        if (file := self.disk.get(name)) is None:
            return None
        return file.size if kind == "size" else (max(min(end, file.size) - start, 0), file.content.digest(start, end))

    def _entry(self, name: str) -> Hashable:
        if (file := self.disk.get(name)) is None:
            return None
        if not self._links:
            for other, linked in sorted(self.disk.items()):
                self._links[linked.number] = (*self._links.get(linked.number, ()), other)
        return file.mode, file.target, self._links[file.number]

    def matches(self, reads: Reads) -> bool:
        return all(self.answer(question) == answer for question, answer in reads)


InputUse = Literal["never", "before the disk", "after the disk"]


def input_use(reads: Reads) -> InputUse:
    """Say when a check has first read the workload's output."""
    names = [question.name for question, _ in reads if question.kind == "data"]
    return "never" if OUTPUT_FILE not in names else "before the disk" if names[0] == OUTPUT_FILE else "after the disk"


class _Node(Generic[T]):
    __slots__ = ("children", "value")

    def __init__(self) -> None:
        self.children: dict[Question, dict[Hashable, _Node[T]]] = {}
        self.value: T | None = None


class DecisionTree(Generic[T]):
    """Maps the reads of finished checks to values. A lookup asks only the questions that the check would ask."""

    def __init__(self) -> None:
        self._root: _Node[T] = _Node()

    def add(self, reads: Reads, value: T) -> None:
        node = self._root
        for question, answer in reads:
            node = node.children.setdefault(question, {}).setdefault(answer, _Node())
        node.value = value

    def find(self, case: Case) -> T | None:
        waiting = [self._root]  # a node has several questions only if the check has acted on a file time
        while waiting:
            node = waiting.pop()
            if node.value is not None:
                return node.value
            children = (by_answer.get(case.answer(question)) for question, by_answer in node.children.items())
            waiting += [child for child in children if child is not None]
        return None


class ReadRecorder:
    """The `AccessObserver` of a check. Its questions concern the disk as it was before the check changed anything."""

    def __init__(self, kernel: LinuxKernel) -> None:
        self._kernel = kernel
        self._questions: dict[Question, None] = {}
        self._ranges: Counter[str] = Counter()
        self._moments: list[tuple[int, int]] = []  # the call count and the time, up to the first use of data
        self.has_used_data = False
        """Whether the check has read or changed any content. Until then, the disk can be exchanged under it."""
        self.name_files()

    def name_files(self) -> None:
        """Take the present files as those that the check starts with."""
        self._names = {inode: name for name, inode in sorted(self._kernel.disk.disk.volume.files.items(), reverse=True)}

    def reads_of(self, case: Case) -> Reads:
        return tuple((question, case.answer(question)) for question in self._questions)

    @property
    def startup_end_ns(self) -> int | None:
        """The node's time just before the first question that comes after most of the check's startup."""
        if not self._moments:
            return None
        calls_min = self._moments[-1][0] * _STARTUP_PERCENT // 100
        return next(time_ns for calls, time_ns in self._moments if calls >= calls_min) - 1

    def ask(self, kind: Literal["entry", "listing", "all entries", "size"], name: str = "") -> None:
        if (question := Question(kind, name)) not in self._questions:
            self._note_moment()
            self._questions[question] = None

    def ask_range(self, name: str, start: int, end: int) -> None:
        self.on_change()
        question = Question("data", name, start, end)
        if question not in self._questions and Question("data", name, 0, END) not in self._questions:
            self._ranges[name] += 1
            is_many = self._ranges[name] > _RANGES_PER_FILE_MAX
            self._questions[Question("data", name, 0, END) if is_many else question] = None

    def _note_moment(self) -> None:
        if not self.has_used_data:
            self._moments.append((self._kernel.call_count, self._kernel.clock.now))

    def on_lookup(self, name: str) -> None:
        self.ask("entry", name)

    def on_listing(self, prefix: str) -> None:
        self.ask("listing", prefix)

    def on_size(self, inode: Inode) -> None:
        if inode in self._names:
            self.ask("size", self._names[inode])

    def on_read(self, inode: Inode, start: int, end: int) -> None:
        if inode in self._names:
            self.ask_range(self._names[inode], start, end)

    def on_change(self) -> None:
        self._note_moment()
        self.has_used_data = True

    def on_directory_rename(self) -> None:
        """Later lookups use other paths than the original disk, so all names count as seen."""
        self.ask("all entries")
