"""Learns which files and objects each request leaves without faults, and finds those that are missing after a fault.

No transaction spans a database and a file. A careful service therefore stores a file before the row that refers to it,
and deletes the file after that row. A crash in between leaves a file that nothing refers to. So a surplus file is no
difference, but a file that is missing or has other content is.

Paths that differ only in generated names form a group, such as `web.files/uploads/*.png`. A group is left out if it
has an internal file, or if its number of files varies without faults. If only the content varies, it still counts
whether a file is empty.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence

from sim.stores.contents import Contents, File
from sim.stores.files import WITHOUT_NUMBERS, is_disposable
from sim.world.units import format_count

_GENERATED = re.compile(r".*\d.*|[a-f]{1,2}")
"""A name with a number in it, or a folder that is named by the start of a hash."""
_EXTENSION = re.compile(r"(?<=.)\.[A-Za-z][A-Za-z0-9]*$")
_LINES_MAX = 3

Groups = dict[str, list[File]]


class FileBaseline:
    """`runs` has the states of each fault-free run, and `same` the pairs of states that should be equal."""

    def __init__(
        self,
        runs: Sequence[Sequence[Contents]],
        same: Sequence[tuple[Contents, Contents]],
        is_ignored: Callable[[str], bool],
    ) -> None:
        self._is_ignored = is_ignored
        self._stable_words = set.intersection(*(set(_words_in(states)) for states in runs))
        self._group_names: dict[tuple[str, str], str | None] = {}
        self._states = [self._grouped(state) for state in runs[0]]
        self._other_states = [self._grouped(state) for state in runs[-1]]
        self._views: dict[str, Callable[[File], str]] = {}  # what is compared of the files in each group
        self.left_out: list[str] = []
        """The groups that change, but are not compared."""
        pairs = [(self._grouped(first), self._grouped(second)) for first, second in same]
        for group in sorted({group for state in self._states for group in state}):
            if any(state.get(group) != self._states[0].get(group) for state in self._states):
                self._learn(group, [(first.get(group, []), second.get(group, [])) for first, second in pairs])

    def _learn(self, group: str, same: Sequence[tuple[list[File], list[File]]]) -> None:
        if not any(file.is_internal for pair in same for files in pair for file in files):
            for view in (_content, _emptiness):
                if all(Counter(map(view, first)) == Counter(map(view, second)) for first, second in same):
                    self._views[group] = view
                    return
        self.left_out.append(group)

    def _grouped(self, contents: Contents) -> Groups:
        groups: Groups = defaultdict(list)
        for place, files in contents.files.items():
            for file in files:
                if (place, file.path) not in self._group_names:
                    self._group_names[place, file.path] = self._group_of(place, file.path)
                if group := self._group_names[place, file.path]:
                    groups[group].append(file)
        return dict(groups)

    def _group_of(self, place: str, path: str) -> str | None:
        """Return None if the user ignores the file. A bucket's name may be generated too."""
        system, _, bucket = place.partition(".")
        names = _names_in(bucket, path)
        group = f"{system}." + "/".join(map(self._pattern_of, names))
        spellings = (group, place, f"{system}." + "/".join(names), path)
        return None if any(map(self._is_ignored, spellings)) else group

    def _pattern_of(self, name: str) -> str:
        stem, extension = _split(name)
        if stem not in self._stable_words or _GENERATED.fullmatch(stem):
            stem = "*"
        return stem + extension if extension in self._stable_words else stem

    def _counted(self, groups: Groups, group: str) -> Counter[str]:
        return Counter(map(self._views[group], groups.get(group, ())))

    def changed_by(self, sent: int) -> list[str]:
        """Return the compared groups that the first `sent` requests change."""
        first, *later = self._states[: sent + 1]
        return [group for group in self._views if any(state.get(group) != first.get(group) for state in later)]

    def changed_at(self, number: int) -> list[str]:
        """Return the compared groups that one request changes."""
        before, after = self._states[number - 1 : number + 1]
        return [group for group in self._views if before.get(group) != after.get(group)]

    def missing(self, contents: Contents, done: int, sent: int, *, by_outline: bool = False) -> dict[str, list[str]]:
        """By group, describe the files that `done` requests leave without faults, but that `contents` lacks.

        With `by_outline`, a file may have other ids and counters, unless its content is that of an earlier state.
        """
        found = self._grouped(contents)
        lines = {}
        for group in self.changed_by(sent):
            view, wanted = self._views[group], self._states[done].get(group, [])
            expected, actual = self._counted(self._states[done], group), self._counted(found, group)
            lacking, others = expected - actual, actual - expected
            if by_outline and lacking:
                stale = {view(file) for state in self._states[:done] for file in state.get(group, ())}
                outlines = {view(file): file.outline for file in (*wanted, *found.get(group, ()))}
                spare = Counter(outlines[content] for content in others.elements() if content not in stale)
                for content in list(lacking.elements()):
                    if outlines[content] and spare[outlines[content]] > 0:
                        spare[outlines[content]] -= 1
                        lacking[content] -= 1
            ending = f"; found instead: {', '.join(list(others)[:2])}" if others else ""
            if described := [f"missing: {group} ({content}){ending}" for content in lacking.elements()]:
                lines[group] = described[:_LINES_MAX]
        return lines

    def surplus(self, contents: Contents, done: int, sent: int) -> list[str]:
        """Return the groups that have more files than `done` requests leave without faults."""
        found = self._grouped(contents)
        expected = self._states[done]
        return [group for group in self.changed_by(sent) if len(found.get(group, ())) > len(expected.get(group, ()))]

    def has_begun_only_file(self, contents: Contents, sent: int) -> bool:
        """Whether request `sent` writes just one file, under a name that a client can know, and that name exists.

        Nothing else can mark such a file as complete, so it must not exist with part of its content.
        """
        written = self._written_by(self._states, sent)
        if len(written) != 1 or written != self._written_by(self._other_states, sent):
            return False
        ((group, path),) = written
        return any(file.path == path for file in self._grouped(contents).get(group, ()))

    @staticmethod
    def _written_by(states: Sequence[Groups], number: int) -> set[tuple[str, str]]:
        """Return groups and paths. An embedded database counts, because it may hold the index of the other files."""
        return {
            (group, file.path)
            for group, files in states[number].items()
            for file in set(files).difference(states[number - 1].get(group, ()))
            if not is_disposable(file.path)
        }

    def earlier_writer(self, contents: Contents, sent: int) -> int | None:
        """Return the number of an earlier request whose file is gone, although request `sent` does not touch it."""
        found = self._grouped(contents)
        for group in self.changed_by(sent):
            counts = [self._counted(state, group) for state in self._states[: sent + 1]]
            lost = (counts[sent - 1] & counts[sent]) - self._counted(found, group)
            if self._states[sent - 1].get(group) == self._states[sent].get(group):
                for number in range(1, sent):
                    if (counts[number] - counts[number - 1]) & lost:
                        return number
        return None


def folded(groups: Iterable[str]) -> list[str]:
    """Replace the groups of a folder with `FOLDER/**` if there are many, so that a message stays short."""
    names = sorted(groups)
    for depth in range(max((name.count("/") for name in names), default=0), 1, -1):
        deep = (name.split("/") for name in names if name.count("/") >= depth)
        members = {("/".join(parts[:depth]), parts[depth]) for parts in deep}
        for folder, count in Counter(folder for folder, _ in members).items():
            if count > _LINES_MAX:
                names = sorted({f"{folder}/**" if name.startswith(f"{folder}/") else name for name in names})
    return names


def _names_in(bucket: str, path: str) -> list[str]:
    return [bucket, *path.lstrip("/").split("/")]


def _split(name: str) -> tuple[str, str]:
    stem = _EXTENSION.sub("", name)
    return stem, name.removeprefix(stem)


def _words_in(states: Sequence[Contents]) -> Iterator[str]:
    paths = {(place, file.path) for state in states for place, files in state.files.items() for file in files}
    for place, path in paths:
        for name in _names_in(place.partition(".")[2], path):
            yield from _split(name)


def _content(file: File) -> str:
    if file.digest.startswith(WITHOUT_NUMBERS):
        return f"checksum {file.digest.removeprefix(WITHOUT_NUMBERS)} without its numbers"
    if file.size and file.digest:
        return f"{format_count(file.size, 'byte')} with checksum {file.digest[:8]}"
    return _emptiness(file)


def _emptiness(file: File) -> str:
    return "not empty" if file.size else "empty"
