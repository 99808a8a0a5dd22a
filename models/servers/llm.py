"""A stand-in for the APIs of OpenAI and Anthropic, which their SDKs accept unchanged. It needs no model."""

import importlib.util
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Annotated, Self

from pydantic import AfterValidator, Field, model_validator

from models.program import MODEL as PROGRAM
from sim import MS, Parameters, System
from sim.parameters import Duration
from sim.programs import put_provider, read_recorded_replies, scenario_folders


def _regular_expression(pattern: str) -> str:
    try:
        re.compile(pattern)
    except re.error as error:
        raise ValueError(f"expected a regular expression, found {pattern!r}: {error}") from None
    return pattern


Pattern = Annotated[str, AfterValidator(_regular_expression)]
Count = Annotated[int, Field(strict=True, ge=1)]


class Rule(Parameters):
    """A reply, and the condition under which it is sent.

    In the rule's texts, `$1` and `$name` expand to groups of `when`, and `$result` expands to the tool's result.
    """

    when: Pattern = ""
    """A regular expression to search for in the user's last message."""
    after: str = ""
    """The rule applies only if the last message is a result of this tool. Without `after`, the rule applies only if the
    last message is not a tool result.
    """
    result: Pattern = ""
    """A regular expression to search for in the result of the tool named by `after`."""
    say: str = ""
    """The text of the reply."""
    call: str = ""
    """The tool to call. The rule applies only if the request offers it."""
    arguments: dict[str, object] = {}
    """The arguments of the tool call. Required arguments that are missing here are generated from the tool's schema."""
    error: Annotated[int, Field(strict=True, ge=400, le=599)] | None = None
    """Respond with an error that has this HTTP status, and `say` as its message."""

    @model_validator(mode="after")
    def _has_one_reply(self) -> Self:
        if not (self.say or self.call or self.error):
            raise ValueError("expected `say`, `call` or `error`, found none")
        if self.call and self.error:
            raise ValueError("expected `call` or `error`, found both")
        for key, needed in (("arguments", "call"), ("result", "after")):
            if getattr(self, key) and not getattr(self, needed):
                raise ValueError(f"`{key}` needs `{needed}`")
        return self


class Settings(Parameters):
    """A recorded reply takes precedence over the first matching rule. Without either, a reply is generated."""

    rules: tuple[Rule, ...] = ()
    """Reply rules: `[{when: 'refund (\\S+)', call: refund, arguments: {order: $1}}, {after: refund, say: Done.}]`."""
    recorded: str = ""
    """A file of recorded replies, relative to the scenario file. Each line is `{"request": ..., "response": ...}`, with
    the JSON bodies of one API call.
    """
    words: Annotated[Count, Field(le=100_000)] = 12
    """The number of words in a generated reply, which is used when no rule provides a text."""
    first_token: Duration = 200 * MS
    """The time to the first token."""
    between_tokens: Duration = 20 * MS
    """The time for each further token."""
    requests_per_minute: Count = 10_000
    """The rate limit for requests. Requests above the limit get the status 429."""
    tokens_per_minute: Count = 10_000_000
    """The rate limit for tokens."""
    client: str = ""
    """`module:name` of a client class, for a workload that calls the provider directly."""


def build(system: System[Settings]) -> None:
    settings = system.parameters
    put_provider(system, {**dict(settings), "rules": list(map(dict, settings.rules))}, settings.client)


def validate(settings: Settings, servers: int) -> Iterator[tuple[str, str]]:  # noqa: ARG001
    package = settings.client.partition(":")[0].partition(".")[0]
    if settings.client and not (package and importlib.util.find_spec(package)):
        yield "client", f"there is no module {package!r} on the path; run from its directory, or install it"
    try:
        if settings.recorded:
            read_recorded_replies(settings.recorded, scenario_folders())
    except (ValueError, OSError) as error:
        yield "recorded", str(error)


MODEL = replace(
    PROGRAM, name="llm", about="a stand-in for the APIs of OpenAI and Anthropic", build=build, parameters=Settings,
    spec=None, validate=validate, runs="python", default_role="external", _described_build=None,
    example_parameters={"client": "my_client:Client"},
)  # fmt: skip
