"""The events of an LLM router. `version` is the model version, and `node` is the name of an engine.

An attempt is one dispatch of a request to an engine. An epoch is one lifetime of an engine's KV cache.
"""

from sim import Event


class Received(Event, gc=False):
    """A router receives a request and starts to work on it."""

    request: str
    version: int
    at: int = 0  # the time on the router's clock, in ns


class Routed(Event, gc=False):
    """A router sends an attempt to the engine `node`."""

    request: str
    attempt: str
    node: str
    epoch: int
    policy: str
    believed: int  # the number of leading blocks that the router expects the engine to have cached
    entry_epoch: int  # the oldest epoch among those blocks' index entries, or 0 if `believed` is 0
    silent_ns: int  # the time since the engine's last heartbeat
    draining: bool
    blocks: int  # the number of full blocks in the prompt
    at: int = 0  # the time on the router's clock, in ns


class AttemptEnded(Event, tag="Left", gc=False):
    """A router ends an attempt. `why` is done, refused, silent, dead or withdrawn."""

    request: str
    attempt: str
    why: str
    silent_ns: int = 0  # the time since the engine's last heartbeat
    at: int = 0  # the time on the router's clock, in ns


class Ended(Event, gc=False):
    """A router closes a request."""

    request: str
    state: str
    why: str
    attempts: int
    at: int = 0  # the time on the router's clock, in ns


class Answered(Event, gc=False):
    """A router completes a request successfully. `prompt`, `reused` and `computed` count prompt tokens."""

    request: str
    attempt: str
    version: int
    digest: bytes
    prompt: int
    reused: int
    computed: int
    queued_ns: int
    held_ns: int
    """The time since the router opened the request, including `queued_ns`."""


class StaleHit(Event, tag="Phantom", gc=False):
    """The engine had fewer blocks cached (`held`) than the router expected (`believed`)."""

    request: str
    node: str
    believed: int
    held: int


class UnindexedHit(Event, tag="Missed", gc=False):
    """The engine had more blocks cached (`held`) than the router expected (`believed`)."""

    request: str
    node: str
    believed: int
    held: int


class SessionMoved(Event, gc=False):
    """A session's affinity moves to another engine or epoch."""

    session: str
    source: str
    target: str
    why: str


class NodeDead(Event, gc=False):
    """A router declares an engine dead, because its heartbeat has timed out."""

    node: str
    epoch: int


class EpochLearned(Event, tag="Known", gc=False):
    """A router learns of an engine's new epoch."""

    node: str
    epoch: int


class IndexUpdated(Event, tag="Folded", gc=False):
    """A router has updated its prefix index, which lists the keys (block hashes) that each engine has cached.

    An engine sends its cache changes as a numbered stream, the feed. The index now includes all changes up to number
    `serial`.
    """

    node: str
    epoch: int
    serial: int
    entries: int
    used: int  # the number of blocks that the router believes the engine to hold
    mark: int  # the XOR of the indexed keys
    how: str  # the source: hello (a new epoch), recovered (the router's log), feed, or inventory (a list of all keys)


class FeedGap(Event, gc=False):
    """A router receives a feed message out of order."""

    node: str
    epoch: int
    expected: int
    found: int


class IndexLogWritten(Event, tag="Written", gc=False):
    """A router appends to the log that persists its index. `first` is the number of the first new record.

    `digests` has one digest per new record. Each digest also covers all earlier records.
    """

    first: int
    digests: tuple[bytes, ...]


class IndexLogSynced(Event, tag="Synced", gc=False):
    """The first `records` records of the index log are durable."""

    records: int


class IndexRecovered(Event, gc=False):
    """A restarted router has read its index log. `torn` means that it cut off an incomplete tail."""

    records: int
    digest: bytes
    entries: int
    torn: bool


class Compacted(Event, gc=False):
    """A router replaces the first `records` records of its index log with a snapshot."""

    records: int
    entries: int


class RouterStarted(Event, gc=False):
    """A router starts. `term` counts its starts."""

    term: int


class CancelSent(Event, gc=False):
    """A router asks an engine to abort an attempt."""

    attempt: str


class ChunkSent(Event, gc=False):
    """A router forwards tokens of the request to its client."""

    request: str
    at: int  # the time on the router's clock, in ns


class RolloutPlanned(Event, gc=False):
    """A router confirms the target version of its rollout, or reads it from disk at a start. 0 means no rollout."""

    version: int
