"""Counts what happened to the messages of a simulation. All links of a network share one `Traffic`."""


class Traffic:
    """Message counters, and the messages that unreliable links have dropped or duplicated."""

    __slots__ = ("corrupted", "delivered", "drops", "duplicated", "duplicates", "lost", "sent")

    def __init__(self) -> None:
        self.sent = self.delivered = self.lost = self.duplicated = self.corrupted = 0
        self.drops: dict[tuple[str, str], list[int]] = {}  # (source, target) -> when each message was sent
        self.duplicates: dict[tuple[str, str], list[int]] = {}
