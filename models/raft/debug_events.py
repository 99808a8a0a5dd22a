"""The events about leaders and clients that Raft emits only with the setting `debug_events`."""

from sim import Event


class FollowerReplied(Event):
    """The server received a reply that `peer` sent in `term`. `match` is 0 unless the reply acknowledges entries."""

    peer: str
    term: int
    match: int


class LeaderSampled(Event):
    """A leader emits this once per maximum election timeout. During a transfer it accepts no proposals."""

    term: int
    last: int
    is_transferring: bool


class WriteEnded(Event):
    """A client finished a write. `attempts` holds each (session, serial number) under which it sent the write."""

    attempts: tuple[tuple[int, int], ...]
    outcome: str  # ok, refused or unknown


class ChangeConfirmed(Event):
    """An operator was told that its request to learn, promote or remove `server` has given this configuration."""

    verb: str
    server: str
    voters: tuple[str, ...]
    learners: tuple[str, ...]
