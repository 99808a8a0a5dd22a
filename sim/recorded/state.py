"""The state of a service at one moment: what its clients, its partners and its stores show.

All three have the form of tables, so that one comparison serves them all.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal, NamedTuple

from sim.recorded.documents import tables_of
from sim.recorded.effects import PartnerEffect
from sim.recorded.files import Reply
from sim.stores.contents import Contents

_LOGIN_PAGE = re.compile(r"(?i)log[-_]?in|sign[-_]?in|auth|session|^/$")


class Answer(NamedTuple):
    """What the client got for one request. `error` says why there is no final reply."""

    reply: Reply | None
    error: str = ""
    own_reply: Reply | None = None
    """For a write, the reply to the write itself, and not to the GET that follows a redirect."""
    location: str = ""
    """The path of the last redirect, without its ids."""

    @property
    def outcome(self) -> Reply | None:
        """The reply that says whether the request has succeeded."""
        return self.own_reply or self.reply

    @property
    def status(self) -> int:
        """It is 0 if there is no such reply."""
        return self.outcome.status if self.outcome else 0

    @property
    def is_server_error(self) -> bool:
        return not 0 < self.status < 500

    def is_denied_unlike(self, usual: "Answer") -> bool:
        """Whether it may ask for a new login, or for a new token of a form."""
        if self.location != usual.location and _LOGIN_PAGE.search(self.location):
            return True
        return self.status in (401, 403, 419) and self.status != usual.status

    def __str__(self) -> str:
        return f"status {self.status}" if self.status else self.error


class Part(NamedTuple):
    """A table, the effects of one name, or one path in the reply to a read."""

    kind: Literal["read", "effect", "table"]
    name: str
    path: str = ""

    def __str__(self) -> str:
        return f"{self.name}{'.' if self.path and not self.path.startswith('[') else ''}{self.path}"

    @property
    def short_name(self) -> str:
        """A table's name without its node and its database."""
        return self.name.rpartition(".")[2] if self.kind == "table" else self.name


Parts = dict[Part, list[dict[str, str]]]


@dataclass
class State:
    """`answers` are by the name of the read. A read is absent if the client lacks an id for it."""

    contents: Contents = field(default_factory=Contents)
    answers: dict[str, Answer] = field(default_factory=dict)
    effects: list[PartnerEffect] = field(default_factory=list)

    @cached_property
    def parts(self) -> Parts:
        """Of an error, only the status counts, so it has no parts."""
        parts = {Part("table", name): rows for name, rows in self.contents.tables.items()}
        for name, answer in self.answers.items():
            parts |= parts_of_answer(name, answer)
        return parts | parts_of_effects(effect for effect in self.effects if effect.is_certain)


def parts_of_answer(name: str, answer: Answer) -> Parts:
    if answer.reply is None or answer.reply.status >= 400:
        return {}
    return {Part("read", name, path): rows for path, rows in tables_of(answer.reply).items()}


def parts_of_effects(effects: Iterable[PartnerEffect]) -> Parts:
    parts: Parts = defaultdict(list)
    for effect in effects:
        parts[Part("effect", effect.name)].append(effect.row)
    return dict(parts)
