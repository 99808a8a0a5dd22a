"""Computes message sizes as the papers on Byzantine agreement do, to compare communication complexity.

A value has l bits. A digest, share or threshold signature is a token of λ bits. With multisig certificates, each listed
share is a token. Numbers, names and flags belong to a fixed header. `Size` stores the coefficients of l and λ, so one
run gives the cost for any l and λ.
"""

import msgspec

from models.bft.protocol.core.paths import split_path
from models.bft.protocol.messages import Body, CoinShare, FragmentEcho, FragmentReady, FragmentSend, PbShare, SkipShare
from sim.agreement import Certificate, Share

HEADER = 64  # bits
LAMBDA = 256  # bits


class Size(msgspec.Struct, frozen=True):
    """The total size of some messages.

    `messages`, `tokens` and `values` are counts. `vector` is the size in bits of bit vectors and erasure-code
    fragments.
    """

    messages: int = 0
    tokens: int = 0
    values: int = 0
    vector: int = 0

    def __add__(self, other: "Size") -> "Size":
        return Size(
            self.messages + other.messages,
            self.tokens + other.tokens,
            self.values + other.values,
            self.vector + other.vector,
        )

    def __mul__(self, copies: int) -> "Size":
        return Size(self.messages * copies, self.tokens * copies, self.values * copies, self.vector * copies)

    def bits(self, value_bits: int, token_bits: int = LAMBDA) -> int:
        return HEADER * self.messages + token_bits * self.tokens + value_bits * self.values + self.vector


ONE_TOKEN = Size(messages=1, tokens=1)


def size_of(instance: str, body: Body, *, multisig: bool = False) -> Size:
    """Return the size of a message.

    In the agreement of Cachin and others (2001), each party broadcasts a bit vector. These broadcasts have paths such
    as `1/c-n3`. A vector counts as one bit per entry, not as a value of l bits.
    """
    if isinstance(body, (PbShare, CoinShare, SkipShare)):
        return ONE_TOKEN  # a shortcut for the most frequent messages
    if isinstance(body, (FragmentSend, FragmentEcho)):
        return Size(messages=1, tokens=len(body.digests), vector=8 * len(body.fragment))
    if isinstance(body, FragmentReady):
        return ONE_TOKEN  # counts as one token, because a hash of its list of digests would suffice
    tokens, values = _count(body, multisig)
    if not values or not split_path(instance)[1].startswith("c-"):
        return Size(messages=1, tokens=tokens, values=values)
    return Size(messages=1, tokens=tokens, vector=len(getattr(body, "value", b"")) * values)


def _count(content: object, multisig: bool) -> tuple[int, int]:
    """Return the numbers of tokens and of values in `content`."""
    if isinstance(content, Certificate):
        return len(content.shares) or 1, 0
    if isinstance(content, Share):
        return 1, 0
    if isinstance(content, tuple):
        return _sum([_count(part, multisig) for part in content])
    if isinstance(content, msgspec.Struct):
        return _sum([_count_field(name, getattr(content, name), multisig) for name in content.__struct_fields__])
    return (0, 1) if isinstance(content, bytes) and content else (0, 0)


def _count_field(name: str, content: object, multisig: bool) -> tuple[int, int]:
    """Count a digest as one token. Without multisig, a list of coin shares is one token too: they could be combined."""
    if name == "digest" or (name == "coins" and content and not multisig):
        return 1, 0
    return _count(content, multisig)


def _sum(counts: list[tuple[int, int]]) -> tuple[int, int]:
    return sum(tokens for tokens, _ in counts), sum(values for _, values in counts)
