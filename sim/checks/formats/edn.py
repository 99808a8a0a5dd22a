r"""Reads EDN, the notation in which Jepsen writes histories: https://github.com/edn-format/edn.

| form | becomes |
|---|---|
| ``nil true false`` | None, True, False |
| ``1``, ``1N``, ``0x1f``; ``1.5``, ``##Inf``; ``1.5M``; ``1/2`` | int; float; Decimal; Fraction |
| ``"text"``, ``\a``, ``:name``, ``name`` | str, Char, Keyword, Symbol |
| ``[..]`` and ``(..)`` | tuple: EDN itself says that they are equal |
| ``{..}``, ``#{..}`` | Map, Set: in the order in which they are written |
| ``#tag form`` | Tagged |

Commas are white space, ``;`` begins a comment, ``#_`` skips a form.
"""

import re
from collections.abc import Iterator
from decimal import Decimal, InvalidOperation
from fractions import Fraction
from typing import NoReturn

from sim.checks.formats.error import DEPTH_MAX, DIGITS_MAX, FormatError, short_repr
from sim.checks.formats.forms import Char, Form, Keyword, Map, Set, Symbol, Tagged

# The group numbers of TOKEN.
STRING, CLOSING_QUOTE, OPEN_BRACKET, CLOSE_BRACKET, HASH, CHAR, ATOM = range(1, 8)

# Every character other than white space belongs to some token, so searching skips only white space.
TOKEN = re.compile(
    r'"([^"\\]*(?:\\.[^"\\]*)*)("?)'
    r"|([(\[{]|\#\{)|([)\]}])"
    r"|;[^\n]*"
    r'|\#(_|[^\s,;"()\[\]{}\\]*)'
    r"|\\([A-Za-z0-9]+|[^\s]?)"
    r'|([^\s,;"()\[\]{}\\]+)',
    re.DOTALL,
)
_INTEGER = re.compile(r"[-+]?(?:0|[1-9][0-9]*)N?")
_HEX = re.compile(r"[-+]?0[xX][0-9A-Fa-f]+N?")
_RATIO = re.compile(r"([-+]?[0-9]+)/([0-9]+)")
_DECIMAL = re.compile(r"[-+]?[0-9]+(?:\.[0-9]*)?(?:[eE][-+]?[0-9]+)?M?")
_ESCAPE = re.compile(r"\\(?:u([0-9A-Fa-f]{4})|(.))", re.DOTALL)
_ESCAPED = {'"': '"', "\\": "\\", "n": "\n", "t": "\t", "r": "\r", "b": "\b", "f": "\f"}
_NAMED_CHARS = {"newline": "\n", "space": " ", "tab": "\t", "return": "\r", "backspace": "\b", "formfeed": "\f"}
_CLOSING = {"(": ")", "[": "]", "{": "}", "#{": "}"}
_SPECIAL_FLOATS = {"#Inf": float("inf"), "#-Inf": float("-inf"), "#NaN": float("nan")}
_SKIP = "#_"


class _Frame:
    """An unfinished form: an open bracket, or a prefix (a tag or ``#_``) that applies to the next form."""

    __slots__ = ("forms", "is_prefix", "line", "offset", "opener")

    def __init__(self, opener: str, offset: int, line: int, *, is_prefix: bool = False) -> None:
        self.opener = opener
        self.offset = offset
        self.line = line
        self.is_prefix = is_prefix
        self.forms: list[Form] = []


def read_forms(text: str, inner_lines: list[int] | None = None) -> Iterator[tuple[int, Form]]:
    """Yield each top-level form with the line on which it starts. Raises FormatError with line and column.

    `inner_lines` receives the line of each vector that is a member of a top-level vector.
    """
    return _Reader(text, inner_lines).forms()


class _Reader:
    def __init__(self, text: str, inner_lines: list[int] | None) -> None:
        self._text = text
        self._inner_lines = inner_lines
        self._stack: list[_Frame] = []
        self._atoms: dict[str, Form] = {}
        self._line, self._counted_offset = 1, 0
        self._form_line = 1

    def forms(self) -> Iterator[tuple[int, Form]]:
        """Parse with an explicit stack, so that deep nesting needs no recursion."""
        stack, atoms = self._stack, self._atoms
        for token in TOKEN.finditer(self._text):
            kind = token.lastindex
            form: Form
            if kind == ATOM:
                lexeme = token[ATOM]
                if lexeme not in atoms:
                    atoms[lexeme] = self._atom(lexeme, token.start())
                form = atoms[lexeme]
            elif kind == CLOSING_QUOTE:
                form = self._string(token)
            elif kind == CLOSE_BRACKET:
                form = self._close(token[CLOSE_BRACKET], token.start())
            elif kind == OPEN_BRACKET:
                self._push(token[OPEN_BRACKET], token.start())
                continue
            elif kind is None:  # a comment
                continue
            elif kind == HASH and token[HASH] not in _SPECIAL_FLOATS:
                self._push("#" + token[HASH], token.start(), is_prefix=True)
                continue
            else:
                form = _SPECIAL_FLOATS[token[HASH]] if kind == HASH else self._char(token[CHAR], token.start())
            if stack and not stack[-1].is_prefix:
                stack[-1].forms.append(form)
            else:
                yield from self._finish_form(form, token.start())
        if stack:
            self._fail_unclosed(stack[-1])

    def _finish_form(self, form: Form, offset: int) -> Iterator[tuple[int, Form]]:
        """Apply pending prefixes to a finished form. Yield it if it is at the top level."""
        stack = self._stack
        line = self._form_line if isinstance(form, (tuple, Map, Set)) else 0
        while stack and stack[-1].is_prefix:
            prefix = stack.pop()
            if prefix.opener == _SKIP:
                return
            line = prefix.line
            form = Tagged(prefix.opener[1:], form)
        if stack:
            stack[-1].forms.append(form)
        else:
            yield line or self._line_at(offset), form

    def _push(self, opener: str, offset: int, *, is_prefix: bool = False) -> None:
        if len(self._stack) >= DEPTH_MAX:
            self._fail(offset, f"forms nested more than {DEPTH_MAX} deep", "a history")
        if is_prefix and opener != _SKIP and not opener[1:2].isalpha():
            self._fail(offset, f"{opener} found", "a tag such as #jepsen.history.Op, or #{ or #_")
        self._stack.append(_Frame(opener, offset, self._line_at(offset), is_prefix=is_prefix))

    def _close(self, bracket: str, offset: int) -> Form:
        if not self._stack:
            self._fail(offset, f"{bracket} closes nothing", "a form")
        frame = self._stack[-1]
        if frame.is_prefix:
            self._fail(offset, f"{bracket} after {frame.opener}", "a form")
        if bracket != _CLOSING[frame.opener]:
            opened = self._line_and_column(frame.offset)
            expected = f"{_CLOSING[frame.opener]} to close the {frame.opener} of line {opened[0]}:{opened[1]}"
            self._fail(offset, f"{bracket} found", expected)
        self._stack.pop()
        self._form_line = frame.line
        forms = frame.forms
        if frame.opener == "{":
            if len(forms) % 2:
                self._fail(frame.offset, f"a map of {len(forms)} forms", "pairs of key and value")
            return Map(tuple(zip(forms[::2], forms[1::2], strict=True)), frame.line)
        if frame.opener == "#{":
            return Set(tuple(forms))
        if self._inner_lines is not None and len(self._stack) == 1 and self._stack[0].opener in ("[", "("):
            self._inner_lines.append(frame.line)
        return tuple(forms)

    def _string(self, token: re.Match[str]) -> str:
        if not token[CLOSING_QUOTE]:
            self._fail(token.start(), "an unterminated string", 'a closing "')
        text = token[STRING]
        return self._unescaped(text, token.start()) if "\\" in text else text

    def _unescaped(self, text: str, offset: int) -> str:
        def unescape(escape: re.Match[str]) -> str:
            if escape[1]:
                return chr(int(escape[1], 16))
            if escape[2] not in _ESCAPED:
                self._fail(
                    offset + 1 + escape.start(),
                    f"\\{escape[2]} in a text",
                    'one of \\" \\\\ \\n \\t \\r \\b \\f \\uXXXX',
                )
            return _ESCAPED[escape[2]]

        return self._join_surrogates(_ESCAPE.sub(unescape, text), offset)

    def _join_surrogates(self, text: str, offset: int) -> str:
        """Combine surrogate pairs, which Java writes for characters beyond 16 bits."""
        try:
            return text.encode("utf-16", "surrogatepass").decode("utf-16")
        except UnicodeDecodeError:
            self._fail(offset, "half of a surrogate pair", "text")

    def _char(self, name: str, offset: int) -> Char:
        if len(name) == 1:
            return Char(name)
        if re.fullmatch(r"u[0-9A-Fa-f]{4}", name):
            return Char(self._join_surrogates(chr(int(name[1:], 16)), offset))
        if name not in _NAMED_CHARS:
            self._fail(offset, f"\\{name} found", "a character such as \\a, \\newline or \\u00e9")
        return Char(_NAMED_CHARS[name])

    def _atom(self, lexeme: str, offset: int) -> Form:
        if lexeme in ("nil", "true", "false"):
            return None if lexeme == "nil" else lexeme == "true"
        if lexeme[0] == ":":
            if len(lexeme) == 1 or lexeme[1] == ":":
                self._fail(offset, f"{lexeme} found", "a keyword such as :read")
            return Keyword(lexeme[1:])
        if lexeme[0].isdigit() or (lexeme[0] in "+-" and lexeme[1:2].isdigit()):
            return self._number(lexeme, offset)
        return Symbol(lexeme)

    def _number(self, lexeme: str, offset: int) -> Form:
        if len(lexeme) > DIGITS_MAX:
            self._fail(offset, f"a number of {len(lexeme):,} digits", f"at most {DIGITS_MAX:,}")
        if _INTEGER.fullmatch(lexeme):
            return int(lexeme.rstrip("N"))
        if _HEX.fullmatch(lexeme):
            return int(lexeme.rstrip("N"), 16)
        if (ratio := _RATIO.fullmatch(lexeme)) and int(ratio[2]):
            value = Fraction(int(ratio[1]), int(ratio[2]))
            return value if value.denominator > 1 else value.numerator
        if not _DECIMAL.fullmatch(lexeme) or re.match(r"[-+]?0[0-9]", lexeme):
            self._fail(offset, f"{short_repr(lexeme)} found", "a number")
        try:
            return Decimal(lexeme[:-1]) if lexeme[-1] == "M" else float(lexeme)
        except InvalidOperation:
            self._fail(offset, f"{short_repr(lexeme)} found", "a number with a smaller exponent")

    def _line_at(self, offset: int) -> int:
        """Return the line of an offset. Counting is incremental, so offsets must not decrease between calls."""
        self._line += self._text.count("\n", self._counted_offset, offset)
        self._counted_offset = offset
        return self._line

    def _line_and_column(self, offset: int) -> tuple[int, int]:
        return self._text.count("\n", 0, offset) + 1, offset - self._text.rfind("\n", 0, offset)

    def _fail(self, offset: int, found: str, expected: str) -> NoReturn:
        line, column = self._line_and_column(offset)
        raise FormatError(found, expected, line, column)

    def _fail_unclosed(self, frame: _Frame) -> NoReturn:
        if frame.is_prefix:
            self._fail(frame.offset, f"{frame.opener} before the end of the file", "a form after it")
        self._fail(frame.offset, f"{frame.opener} is not closed before the end of the file", _CLOSING[frame.opener])
