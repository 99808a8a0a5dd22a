"""Assembles a template, styles, scripts and data into one self-contained HTML file.

The Content Security Policy allows only the page's own style and script, by hash. User text therefore cannot run as
code, even if an escape is missing.
"""

import base64
import json
from dataclasses import dataclass
from functools import cache
from hashlib import sha256
from importlib.resources import files
from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from jinja2 import Environment

_HERE = files(__package__)
_UNSAFE = {char: f"\\u{ord(char):04x}" for char in "<>&\u2028\u2029"}


@dataclass(frozen=True)
class LabelledValue:
    """A labelled value on a page."""

    name: str
    value: str
    note: str = ""


def render_page(kind: str, data: object, **texts: object) -> str:
    """Render a page. The script gets `data` and the template gets `texts`.

    `kind` is `run`, `sweep`, `mutants`, `crashes`, `steps` or `unguarded`, which shows the results of mutation testing.
    """
    style, script = _bundle("style", "css", kind), _bundle("script", "js", kind)
    allowed = f"script-src '{_hash(script)}'; style-src '{_hash(style)}'; img-src data:"
    policy = f"default-src 'none'; {allowed}; base-uri 'none'; form-action 'none'"
    template = _templates().get_template(f"{kind}.html")
    return template.render(**texts, style=style, script=script, policy=policy, data=script_safe_json(data))


def script_safe_json(data: object) -> str:
    """Encode data as ASCII JSON that is safe inside a script element."""
    text = json.dumps(msgspec.to_builtins(data), separators=(",", ":"), ensure_ascii=True, allow_nan=False)
    for char, escape in _UNSAFE.items():
        text = text.replace(char, escape)
    return text


_TABLE_STYLES = ("base", "views", "tables")
_FILES_BY_PAGE: dict[tuple[str, str], tuple[str, ...]] = {
    ("style", "run"): ("base", "views", "run"),
    ("style", "sweep"): _TABLE_STYLES,
    ("style", "mutants"): _TABLE_STYLES,
    ("style", "unguarded"): (*_TABLE_STYLES, "source"),
    ("style", "crashes"): ("base", "views", "crashes"),
    ("style", "steps"): ("base", "views", "crashes"),
    ("script", "run"): (
        "start", "dom", "data", "paint", "axis", "faults", "layers", "history", "spacetime", "states", "measures",
        "fields", "log", "inspector", "keys", "run",
    ),
    ("script", "sweep"): ("start", "dom", "charts", "sweep"),
    ("script", "mutants"): ("start", "dom", "charts", "mutants"),
    ("script", "crashes"): (),
    ("script", "steps"): (),
    ("script", "unguarded"): ("start", "unguarded"),
}  # fmt: skip
"""The files that each page is made of, in order."""


@cache
def _bundle(folder: str, suffix: str, kind: str) -> str:
    """Concatenate a page's styles or scripts. Wrap the scripts in a private scope."""
    parts = [(_HERE / folder / f"{name}.{suffix}").read_text("utf-8") for name in _FILES_BY_PAGE[folder, kind]]
    text = "\n".join(parts)
    assert "</" not in text, "a style or script must not contain a closing tag"
    return f'"use strict";\n(() => {{\n{text}\n}})();\n' if suffix == "js" else text


def _hash(text: str) -> str:
    return "sha256-" + base64.b64encode(sha256(text.encode()).digest()).decode()


@cache
def _templates() -> "Environment":
    from jinja2 import Environment, FunctionLoader, StrictUndefined

    def load(name: str) -> str:
        return (_HERE / "templates" / name).read_text("utf-8")

    return Environment(loader=FunctionLoader(load), autoescape=True, undefined=StrictUndefined, trim_blocks=True)
