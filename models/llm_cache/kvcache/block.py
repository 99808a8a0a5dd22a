"""One block of an LLM engine's paged KV cache. A block holds a fixed number of consecutive tokens of a sequence."""

from typing import TYPE_CHECKING

from models.llm_cache.inference import ROOT

if TYPE_CHECKING:
    from models.llm_cache.kvcache.sequence import SequenceState

FREE, FILLING, CACHED, USED = "FREE", "FILLING", "CACHED", "USED"


class Block:
    """A block is FREE, FILLING (being computed), USED (complete and referenced) or CACHED (complete and evictable)."""

    __slots__ = (
        "cached_at", "computed_by", "extra_keys", "indexed", "key", "kv_digest", "number", "parent", "refs", "state",
        "tokens", "use_count", "waiters",
    )  # fmt: skip

    def __init__(self, number: int) -> None:
        self.number = number
        self.state = FREE
        self.clear()

    def clear(self) -> None:
        self.refs = self.use_count = 0
        self.cached_at = 0
        self.key: int | None = None  # the hash of the prefix that ends with this block
        self.tokens = b""
        self.extra_keys = b""  # tenant, model, version and adapter
        self.kv_digest = ROOT  # a hash that stands for the KV tensors; ROOT until they are computed
        self.parent: Block | None = None
        self.indexed = False  # whether prefix lookups can find the block
        self.computed_by: SequenceState | None = None
        self.waiters: list[SequenceState] = []

    def set_key(self, key: int, tokens: bytes, extra_keys: bytes) -> None:
        self.key, self.tokens, self.extra_keys = key, tokens, extra_keys


def same_prefix(left: Block | None, right: Block | None) -> bool:
    """Return whether two blocks and all their ancestors match.

    Comparing object identity is not enough, because concurrent requests can compute duplicates of a block.
    """
    while left is not right:
        if left is None or right is None or left.tokens != right.tokens or left.extra_keys != right.extra_keys:
            return False
        left, right = left.parent, right.parent
    return True


def ancestry(last: Block | None) -> list[Block]:
    """Return the blocks from the start of the sequence up to `last`."""
    ancestors: dict[int, Block] = {}
    while last is not None and last.number not in ancestors:  # in a mutation test, the parents can form a cycle
        ancestors[last.number] = last
        last = last.parent
    return list(ancestors.values())[::-1]
