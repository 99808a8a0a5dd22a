"""Parses and formats quantities with units. The simulator stores all of them as integers.

`150ms` is 150,000,000 ns, `0.5%` is 5,000,000 parts per billion, `50/s` is 50,000 events per 1,000 s, and `4KiB` is
4,096 bytes. A number without a unit is an error. The pydantic types here parse such text, serialise back to it, and
describe it in the JSON Schema.
"""

import re
from collections.abc import Callable, Mapping
from fractions import Fraction
from math import isfinite
from typing import Annotated, NamedTuple

from pydantic import PlainSerializer, PlainValidator, WithJsonSchema

from sim.world.distributions import Constant, Distribution, Exponential, LogNormal, Uniform
from sim.world.units import HOUR, MINUTE, MS, NS, SECOND, US, show_ppb

_NUMBER = r"(-?[0-9]+(?:\.[0-9]+)?)"
_NUMBER_AND_UNIT = rf"\s*{_NUMBER}\s*([A-Za-z%/µμ]+)\s*"
"""A number and its unit, with or without a space between them."""
_INTEGER_AND_UNIT = re.compile(r"([0-9]+)(ms|s|%)")
_UNIT_ALIASES = {
    **dict.fromkeys(("sec", "secs", "second", "seconds"), "s"),
    **dict.fromkeys(("min", "mins", "minute", "minutes"), "m"),
    **dict.fromkeys(("hr", "hrs", "hour", "hours"), "h"),
    **dict.fromkeys(("msec", "msecs", "millisecond", "milliseconds"), "ms"),
    **dict.fromkeys(("µs", "μs", "usec", "microsecond", "microseconds"), "us"),
}
"""Maps unambiguous alternative spellings to their unit."""


class Kind(NamedTuple):
    """One kind of quantity: its name, its units as factors, an example, and the bounds in the base unit."""

    name: str
    units: Mapping[str, Fraction]
    example: str
    low: int | None = 0
    high: int | None = None
    bounds: str = "0 or more"

    def pattern(self) -> str:
        """Return a regular expression that a text of this kind matches."""
        names = (*self.units, *(alias for alias, unit in _UNIT_ALIASES.items() if unit in self.units))
        return rf"^ *({_NUMBER} *({'|'.join(map(re.escape, names))}) *){'+' if 's' in self.units else ''}$"

    def parse(self, value: object) -> int:
        """Return `value` in the base unit. Raise ValueError with a suggestion if it is invalid."""
        not_finite = isinstance(value, float) and not isfinite(value)
        if isinstance(value, bool) or not isinstance(value, (str, int, float)) or not_finite:
            raise ValueError(f"expected a {self.name} such as {self.example!r}, found {_describe_value(value)}")
        if isinstance(value, (int, float)):
            raise ValueError(f"{self.name} {value} has no unit; write {self._suggest_unit(value)} if that is meant")
        if (simple := _INTEGER_AND_UNIT.fullmatch(value)) and simple[2] in self.units:  # most values, and much faster
            return self._to_integer(value, self.units[simple[2]] * int(simple[1]))
        parts = list(re.finditer(_NUMBER_AND_UNIT, value))
        units = [_UNIT_ALIASES.get(part[2].lower(), part[2]) for part in parts]
        joined = "".join(part[0] for part in parts) == value
        if not joined or not self._valid_units(units) or any(part[1].startswith("-") for part in parts[1:]):
            raise ValueError(self._syntax_error(value))
        numbers = (abs(Fraction(part[1])) * self.units[unit] for part, unit in zip(parts, units, strict=True))
        total = sum(numbers, Fraction(0))
        return self._to_integer(value, -total if parts[0][1].startswith("-") else total)

    def _valid_units(self, units: list[str]) -> bool:
        """Return whether the units are valid: a single one, or several time units in descending order (`1m30s`)."""
        if not units or any(unit not in self.units for unit in units):
            return False
        factors = [self.units[unit] for unit in units]
        return len(units) == 1 or ("s" in self.units and factors == sorted(set(factors), reverse=True))

    def _syntax_error(self, value: str) -> str:
        expected = f"expected a {self.name} such as {self.example!r}"
        if re.search(r"[0-9],[0-9]", value):
            suggestions = [value.strip().replace(",", ".")]
            if re.search(r",[0-9]{3}(?![0-9])", value):
                suggestions.append(value.strip().replace(",", ""))
            return f"{expected}, found a comma in {value!r}; write {' or '.join(map(repr, suggestions))}"
        if ".." in value:
            return f"{expected}, found the range {value!r}: this takes one value"
        return f"{expected} (units: {', '.join(self.units)}), found {value!r}"

    def _suggest_unit(self, value: float) -> str:
        """Suggest a unit for a bare number. A probability of 0.01 most likely means 1%."""
        if self.name == "probability" and 0 < value <= 1:
            return f"'{value * 100:.6g}%'"
        return f"'{value}{'s' if 's' in self.units else self.example.lstrip('-0123456789.')}'"

    def _to_integer(self, text: str, number: Fraction) -> int:
        if number.denominator != 1:
            raise ValueError(f"{self.name} {text!r} is finer than the simulator's resolution")
        whole = int(number)
        if (self.low is not None and whole < self.low) or (self.high is not None and whole > self.high):
            raise ValueError(f"{self.name} {text!r} is out of bounds, expected {self.bounds}")
        return whole


def _describe_value(value: object) -> str:
    names = {dict: "a mapping", list: "a list", bool: "a truth value", type(None): "nothing"}
    return names.get(type(value), repr(value))


_TIMES = {"ns": NS, "us": US, "ms": MS, "s": SECOND, "m": MINUTE, "h": HOUR}
_DURATION_UNITS = {unit: Fraction(ns) for unit, ns in _TIMES.items()}
DURATION = Kind("duration", _DURATION_UNITS, "150ms")
SPAN = Kind("span of time", _DURATION_UNITS, "-150ms", low=None)
PROBABILITY = Kind("probability", {"%": Fraction(10_000_000)}, "1%", high=1_000_000_000, bounds="0% to 100%")
RATE = Kind(
    "rate",
    {"/s": Fraction(1000), "/m": Fraction(1000, 60), "/h": Fraction(1000, 3600)},
    "50/s",
    low=1,
    bounds="more than 0",
)
SIZE = Kind("size", {"B": Fraction(1), "KiB": Fraction(2**10), "MiB": Fraction(2**20), "GiB": Fraction(2**30)}, "4KiB")
BANDWIDTH = Kind(
    "bandwidth",
    {"B/s": Fraction(1), "KiB/s": Fraction(2**10), "MiB/s": Fraction(2**20), "GiB/s": Fraction(2**30)},
    "10MiB/s",
    low=1,
)
DRIFT = Kind("drift", {"ppm": Fraction(1), "%": Fraction(10_000)}, "50ppm", low=-999_999, bounds="more than -100%")


def show_size(count: int) -> str:
    """Format bytes in the largest unit that divides them."""
    for unit, factor in reversed(list(SIZE.units.items())):
        if count % factor == 0 and count:
            return f"{count // factor}{unit}"
    return f"{count}B"


def show_rate(per_1000_s: int) -> str:
    """Format a rate per second."""
    whole, rest = divmod(per_1000_s, 1000)
    return f"{whole}.{rest:03d}".rstrip("0").rstrip(".") + "/s"


def show_exact_ns(ns: int) -> str:
    """Format a duration exactly, in the largest unit that divides it."""
    for unit, factor in (("s", SECOND), ("ms", MS), ("us", US)):
        if ns % factor == 0:
            return f"{ns // factor}{unit}"
    return f"{ns}ns"


def _pydantic_annotations(
    kind: Kind, show: Callable[[int], str]
) -> tuple[PlainValidator, PlainSerializer, WithJsonSchema]:
    schema = {"type": "string", "pattern": kind.pattern(), "examples": [kind.example]}
    return PlainValidator(kind.parse), PlainSerializer(show, return_type=str), WithJsonSchema(schema)


Duration = Annotated[int, *_pydantic_annotations(DURATION, show_exact_ns)]
"""Nanoseconds, 0 or more."""
Span = Annotated[int, *_pydantic_annotations(SPAN, show_exact_ns)]
"""Nanoseconds, either sign."""
Probability = Annotated[int, *_pydantic_annotations(PROBABILITY, show_ppb)]
"""Parts per billion, 0 to 1,000,000,000."""
Rate = Annotated[int, *_pydantic_annotations(RATE, show_rate)]
"""Events per 1,000 s, 1 or more."""
Size = Annotated[int, *_pydantic_annotations(SIZE, show_size)]
"""Bytes."""
Bandwidth = Annotated[int, *_pydantic_annotations(BANDWIDTH, lambda n: show_size(n) + "/s")]
"""Bytes per second, 1 or more."""
Drift = Annotated[int, *_pydantic_annotations(DRIFT, lambda n: f"{n}ppm")]
"""How much faster than true time a clock runs, in parts per million, above -1,000,000."""


class Range(NamedTuple):
    """Two durations in ns, low and high, both included."""

    low: int
    high: int


def parse_range(value: object) -> Range:
    """Parse `1s..5s`, a list of two durations, or a single duration."""
    if isinstance(value, str) and ".." in value:
        low, _, high = value.partition("..")
        ends = [DURATION.parse(low), DURATION.parse(high)]
    elif isinstance(value, (list, tuple)):
        if len(value) != 2:
            raise ValueError(f"expected two durations such as [1s, 5s], found {len(value)}")
        ends = [DURATION.parse(end) for end in value]
    else:
        ends = [DURATION.parse(value)] * 2
    if ends[0] > ends[1]:
        raise ValueError(f"the range {value!r} ends before it begins")
    return Range(*ends)


def show_range(ends: Range) -> str:
    """Format a range as `1s..5s`, or as one duration if both ends are equal."""
    low, high = (show_exact_ns(end) for end in ends)
    return low if low == high else f"{low}..{high}"


_DURATION_SCHEMA = {"type": "string", "pattern": DURATION.pattern(), "examples": ["150ms"]}
_RANGE_LIST_SCHEMA = {
    "type": "array",
    "items": _DURATION_SCHEMA,
    "minItems": 2,
    "maxItems": 2,
    "examples": [["1s", "5s"]],
}
_RANGE_TEXT_SCHEMA = {
    "type": "string",
    "pattern": DURATION.pattern()[:-1] + r"\.\." + DURATION.pattern()[1:],
    "examples": ["1s..5s"],
}

DurationRange = Annotated[
    Range,
    PlainValidator(parse_range),
    PlainSerializer(show_range, return_type=str),
    WithJsonSchema({"anyOf": [_DURATION_SCHEMA, _RANGE_TEXT_SCHEMA, _RANGE_LIST_SCHEMA]}),
]
"""Range of nanoseconds: `2s`, `1s..5s` or `[1s, 5s]`."""

_DISTRIBUTION_EXAMPLES = (
    "'1ms', '1ms..5ms', {lognormal: {median: 1ms, p99: 8ms}}, {uniform: [1ms, 5ms]} or {exponential: 4s}"
)


def parse_distribution(value: object) -> Distribution:
    """Parse a duration (constant), a range (uniform), or a mapping from a distribution's name to its parameters."""
    if isinstance(value, str) and ".." in value:
        return Uniform(*parse_range(value))
    if isinstance(value, str) and value[:1].isalpha():
        raise ValueError(
            f"expected a duration, a range or a distribution, found {value!r}; write {_DISTRIBUTION_EXAMPLES}"
        )
    if not isinstance(value, Mapping):
        return Constant(DURATION.parse(value))
    if len(value) != 1:
        raise ValueError(f"expected one distribution, found {len(value)}; write {_DISTRIBUTION_EXAMPLES}")
    ((name, parameters),) = value.items()
    if name == "uniform":
        return Uniform(*parse_range(parameters))
    if name == "exponential":
        return Exponential(max(DURATION.parse(parameters), 1))
    if name == "constant":
        return Constant(DURATION.parse(parameters))
    if name == "lognormal":
        return _log_normal(parameters)
    raise ValueError(f"no distribution named {name!r}; write {_DISTRIBUTION_EXAMPLES}")


def _log_normal(parameters: object) -> LogNormal:
    if not isinstance(parameters, Mapping) or set(parameters) != {"median", "p99"}:
        raise ValueError("expected {lognormal: {median: 1ms, p99: 8ms}}")
    median, p99 = DURATION.parse(parameters["median"]), DURATION.parse(parameters["p99"])
    if not 0 < median <= p99:
        raise ValueError(f"lognormal: expected 0 < median <= p99, found {parameters['median']} and {parameters['p99']}")
    return LogNormal(median, p99)


def show_distribution(distribution: Distribution) -> object:
    """Return the form that `parse_distribution` accepts."""
    if isinstance(distribution, LogNormal):
        return {"lognormal": {"median": show_exact_ns(distribution.median), "p99": show_exact_ns(distribution.p99)}}
    if isinstance(distribution, Uniform):
        return {"uniform": [show_exact_ns(distribution.low), show_exact_ns(distribution.high)]}
    if isinstance(distribution, Exponential):
        return {"exponential": show_exact_ns(distribution.mean)}
    assert isinstance(distribution, Constant), f"{distribution!r} is none of the distributions of a scenario"
    return show_exact_ns(distribution.ns)


def _single_key_schema(name: str, schema: dict[str, object]) -> dict[str, object]:
    return {"type": "object", "properties": {name: schema}, "required": [name], "additionalProperties": False}


_LOG_NORMAL_SCHEMA = {
    "type": "object",
    "properties": {"median": _DURATION_SCHEMA, "p99": _DURATION_SCHEMA},
    "required": ["median", "p99"],
    "additionalProperties": False,
}

LatencyField = Annotated[
    Distribution,
    PlainValidator(parse_distribution),
    PlainSerializer(show_distribution),
    WithJsonSchema(
        {
            "anyOf": [
                _DURATION_SCHEMA,
                _RANGE_TEXT_SCHEMA,
                _single_key_schema("lognormal", _LOG_NORMAL_SCHEMA),
                _single_key_schema("uniform", {"anyOf": [_RANGE_TEXT_SCHEMA, _RANGE_LIST_SCHEMA]}),
                _single_key_schema("exponential", _DURATION_SCHEMA),
                _single_key_schema("constant", _DURATION_SCHEMA),
            ]
        }
    ),
]
"""A distribution of durations: a constant such as `1ms`, or a mapping with its name."""

VERSIONED = "its default depends on the scenario's version"
"""Annotates a parameter that the table in `sim/scenario/versions.py` lists. Another model may use the same name."""
