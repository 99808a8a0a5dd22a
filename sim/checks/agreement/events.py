"""The events that a consensus protocol emits, so that the simulator can check agreement, validity and more.

Emit an event before sending any message that depends on it. If the event's docstring says "durably", emit it after the
disk sync.
Repeating an event is harmless, except for `Decided`, `Delivered` and `Applied`.

`instance` identifies one agreement, such as a slot or a height. `view` identifies an attempt within it, such as a
ballot or a round. Digests must be free of collisions.
"""

from sim.world.message import Event

Plain = int | str | bytes | bool | None
Value = Plain | tuple[Plain | tuple[Plain, ...], ...]
"""The type of proposals, decisions and messages: plain values, in tuples up to two levels deep."""


class Proposed(Event):
    """The node proposed `value` in `instance`."""

    instance: Value
    value: Value


class Decided(Event):
    """The node decided `value` for `instance` during `view`."""

    instance: Value
    value: Value
    view: Value = None


class Broadcast(Event):
    """The node broadcast `message`, which must be unique in the run. Add a sequence number if necessary."""

    message: Value


class Delivered(Event):
    """The node delivered `message` in `term`. `origin` is the sender, if the node knows it."""

    message: Value
    term: Value = None
    origin: str | None = None


class Elected(Event):
    """The node became leader of `term`. The checks reconstruct its log from its earlier events."""

    term: int


class Appended(Event):
    """The node's log holds an entry of `term` at `index`. The entry replaces all entries from that index on.

    `digest` is the prefix digest: a hash of the terms and contents of all entries up to this one. So two logs with
    equal digests at an index are equal up to that index. The first index is 1.
    """

    index: int
    term: int
    digest: bytes


class Truncated(Event):
    """The node's log lost every entry from `first` on."""

    first: int


class Recovered(Event):
    """The node restarted with a log that ends at `index` and has the prefix digest `digest`.

    Emit it after every restart. The log might hold a durable entry that no `Appended` event reported. `entries` must
    then list the end of the log, as (term, prefix digest) pairs. Start the list at an entry that was already reported,
    or at index 1.
    """

    index: int
    digest: bytes
    entries: tuple[tuple[int, bytes], ...] = ()


class Committed(Event):
    """The node knows that everything up to `index` is committed. `digest` is the prefix digest there.

    `term` is the node's current term, not the term of the entry.
    """

    index: int
    term: int
    digest: bytes


class Applied(Event):
    """The node applied the entry at `index` to its state machine. `digest` is the prefix digest."""

    index: int
    digest: bytes


class Snapshot(Event):
    """The node holds a snapshot of everything up to `index`, whether taken, installed or loaded at a restart.

    If the node's log does not hold that prefix, the snapshot replaces the whole log. No `Truncated` is needed.
    """

    index: int
    digest: bytes


class Signed(Event):
    """The node durably signed `digest`. It must not sign another digest for the same `instance` and `view`."""

    instance: Value
    view: Value
    digest: bytes


class Certified(Event):
    """The node formed or accepted a certificate that lists `signers` of `digest` for (`instance`, `view`).

    A `final` certificate decides `instance`, so all final certificates of an instance must have the same digest.
    """

    instance: Value
    view: Value
    digest: bytes
    signers: tuple[str, ...]
    final: bool = False


class CrusaderVoted(Event):
    """The node cast its only vote in the last phase of a crusader agreement. A `value` of None means "no value"."""

    instance: Value
    value: Value


class CrusaderOutput(Event):
    """The node finished a crusader agreement with `value`. None means no value."""

    instance: Value
    value: Value


class CoinShare(Event):
    """The node released its share of the coin `instance`."""

    instance: Value


class CoinRevealed(Event):
    """The node knows that the coin `instance` is `value`."""

    instance: Value
    value: Value


class DataHeld(Event):
    """The node durably holds the data behind `value` (such as the block behind a hash), or its own fragment of it."""

    value: Value


class DataDropped(Event):
    """The node no longer holds the data of `value`."""

    value: Value
