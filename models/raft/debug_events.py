"""The events about leaders and clients that Raft emits only with the setting `debug_events`."""

from sim import Event


class FollowerReplied(Event):
    """The server received a reply that `peer` sent in `term`. `match` is 0 unless the reply acknowledges entries."""

    peer: str
    term: int
    match: int


class LeaderSampled(Event):
    """A leader emits this once per maximum election timeout. `last` is the last index of its log."""

    term: int
    last: int
    is_transferring: bool  # during a leadership transfer, the leader accepts no proposals


class CommandExecuted(Event):
    """The server executed a committed command. Unlike `Applied`, this event does not wait for pending disk syncs.

    A crash can therefore not lose the event and keep a snapshot that holds the command's effect.
    """

    session: int
    serial: int


class WriteEnded(Event):
    """A client finished a write. `attempts` holds each (session, serial number) under which it sent the write."""

    attempts: tuple[tuple[int, int], ...]
    outcome: str  # ok, refused or unknown


class ChangeConfirmed(Event):
    """A leader confirmed an operator's request to change the role of `server`, and reported the resulting members."""

    verb: str  # learn (add as a learner), promote or remove
    server: str
    voters: tuple[str, ...]
    learners: tuple[str, ...]
