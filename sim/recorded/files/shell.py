"""Splits text into commands and words, as a POSIX shell or the cmd of Windows does. It runs nothing."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from sim.recorded.files.messages import BadRecording
from sim.recorded.files.source import unexpected

_NESTING_MAX = 20
_ESCAPES = dict(zip("abeEfnrtv\\'\"?", "\a\b\x1b\x1b\f\n\r\t\v\\'\"?", strict=True))
_ARGUMENT_OF_WINDOWS = re.compile(r'(?s)(\\*)"("?)|\\\\|.')


class Variable(NamedTuple):
    """`$NAME`, or `${NAME:-DEFAULT}`."""

    name: str
    default: str | None
    is_quoted: bool


class Substitution(NamedTuple):
    """`$(COMMANDS)`."""

    pipelines: "list[Pipeline]"
    is_quoted: bool


Word = list[str | Variable | Substitution]


@dataclass
class Command:
    """A here-document is a redirection `<<` whose word is the document."""

    place: str
    words: list[Word] = field(default_factory=list)
    redirections: list[tuple[str, Word]] = field(default_factory=list)


class Pipeline(NamedTuple):
    """`is_fallback` says that it follows `||`."""

    commands: list[Command]
    is_fallback: bool = False


def parse_script(text: str, name: str, first_line: int) -> list[Pipeline]:
    if re.search(r'(?m)^\s*curl(?:\.exe)?\s+(?:\^"|.*\s\^[ \t]*$|".*\^\\\^")', text):
        return list(_parse_windows(text, name, first_line))
    return _Parser(text, name, first_line).pipelines(depth=0)


class _Parser:
    """The simple commands, pipelines and lists of POSIX, section 2.9. Keywords are ordinary words here."""

    def __init__(self, text: str, name: str, first_line: int) -> None:
        self._text, self._name, self._position = text, name, 0
        self._line, self._counted = first_line, 0
        self._command_place = f"{name}:{first_line}"
        self._documents: list[tuple[str, bool, bool, Word]] = []  # end, is literal, strips tabs, the word to fill

    def _take(self, pattern: str) -> re.Match[str] | None:
        if match := re.compile(pattern).match(self._text, self._position):
            self._position = match.end()
        return match

    def _place(self) -> str:
        self._line += self._text.count("\n", self._counted, self._position)
        self._counted = self._position
        return f"{self._name}:{self._line}"

    def _unexpected(self, expected: str) -> BadRecording:
        if rest := self._text[self._position :].partition("\n")[0]:
            return unexpected(self._place(), expected, rest)
        return self._unfinished("the end of the line")

    def _unfinished(self, found: str) -> BadRecording:
        return BadRecording(f"{self._command_place}: expected the end of this command, found {found}")

    def pipelines(self, depth: int) -> list[Pipeline]:
        """Read up to the end of the text, or inside a substitution up to its parenthesis."""
        if depth > _NESTING_MAX:
            raise self._unexpected(f"at most {_NESTING_MAX} levels of $(...)")
        pipelines: list[Pipeline] = []
        operator = ""
        while True:
            self._skip_lines(depth)
            if not operator and self._take(r"\)" if depth else r"\Z"):
                if self._documents and not depth:
                    raise self._unfinished(f"no line {self._documents[0][0]}")
                return pipelines
            if operator != "|":
                pipelines.append(Pipeline([], is_fallback=operator == "||"))
            pipelines[-1].commands.append(self._command(depth))
            operator = match[1] or "" if (match := self._take(r"(&&|\|\||\|)|;")) else ""
            if not match and self._text.startswith("&", self._position):
                raise self._unexpected("quotes around a URL with &, and no command in the background")

    def _skip_lines(self, depth: int) -> None:
        while self._take(r"(?:[^\S\n]|\\\n)*(?:#.*)?") and self._take(r"\n"):
            documents, self._documents = self._documents, []
            for end, is_literal, strips_tabs, word in documents:
                line = int(self._place().rpartition(":")[2])
                indent = r"\t*" if strips_tabs else ""
                if not (body := self._take(rf"(?ms)(.*?)^{indent}{re.escape(end)}$")):
                    raise self._unfinished(f"no line {end}")
                text = re.sub(r"(?m)^\t+", "", body[1]) if strips_tabs else body[1]
                word += [text] if is_literal else _Parser(text, self._name, line)._quoted(depth, is_document=True)

    def _command(self, depth: int) -> Command:
        command = Command(self._place())
        if not depth:
            self._command_place = command.place
            self._take(r"\$ ")  # a prompt
        while self._take(r"(?:[^\S\n]|\\\n)*(?:#.*)?"):
            if document := self._take(r"""<<(-?)[ \t]*(\\?)(['"]?)([\w.-]+)\3"""):
                word: Word = []
                self._documents.append((document[4], bool(document[2] or document[3]), bool(document[1]), word))
                command.redirections.append(("<<", word))
            elif redirection := self._take(r"(<<<|<|\d?>&|[\d&]?>>?)[ \t]*"):
                if not (target := self._word(depth)):
                    raise self._unexpected("a file")
                command.redirections.append((redirection[1], target))
            elif word := self._word(depth):
                command.words.append(word)
            else:
                break
        if not (command.words or command.redirections) or self._text.startswith("(", self._position):
            raise self._unexpected("a simple command")
        return command

    def _word(self, depth: int) -> Word:
        word: Word = []
        while True:
            if match := self._take(r"""([^\s|&;()<>'"\\$`]+)|'([^']*)'|\\(\S)|\\( )(?![ \t]*\n)"""):
                word.append(match[match.lastindex or 0])
            elif match := self._take(r"(?s)\$'((?:\\.|[^'\\])*)'"):
                word.append(_unescaped(match[1]))
            elif self._take(r'"'):
                word += self._quoted(depth, is_document=False)
            elif self._take(r"\\[ \t]+\n"):
                raise self._unfinished("a space after the backslash that should continue it")
            elif self._take(r"['\\](?!\n)|'"):
                raise self._unfinished("an open quote or a last backslash")
            elif piece := self._expansion(depth, is_quoted=False):
                word.append(piece)
            elif not self._take(r"\\\n"):
                return word

    def _quoted(self, depth: int, *, is_document: bool) -> Word:
        word: Word = [""]
        quote = "" if is_document else '"'
        while not self._take(quote or r"\Z"):
            if match := self._take(rf"\\([$`\\{quote}])|\\\n()|([^$`\\{quote}]+|\\)"):
                word.append(match[match.lastindex or 0])
            elif piece := self._expansion(depth, is_quoted=True):
                word.append(piece)
            else:
                raise self._unfinished("an open quote or a last backslash")
        return word

    def _expansion(self, depth: int, *, is_quoted: bool) -> str | Variable | Substitution | None:
        if match := self._take(r"""\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?::?-([^}$`'"\\]*))?\}"""):
            return Variable(match[1] or match[2], match[3], is_quoted)
        if self._take(r"\$\((?!\()"):
            return Substitution(self.pipelines(depth + 1), is_quoted)
        if re.match(r"`|\$[({\d@*#?$!-]", self._text[self._position : self._position + 2]):
            raise self._unexpected("$NAME, ${NAME:-DEFAULT} or $(COMMAND)")
        return "$" if self._take(r"\$") else None


def _unescaped(text: str) -> str:
    """Return the value of `$'...'`. As in bash, a hexadecimal or octal escape is a byte, not a character."""

    def character(match: re.Match[str]) -> str:
        escape = match[1]
        if len(escape) == 1 and escape not in "01234567":
            return _ESCAPES.get(escape, match[0])
        code = int(escape[1:], 16) if escape[0] in "xuU" else int(escape, 8) & 0xFF
        is_byte = escape[0] not in "uU" and code >= 0x80
        return chr(0xDC00 + code if is_byte else min(code, 0x10FFFF))

    pattern = r"(?s)\\(x[0-9a-fA-F]{1,2}|u[0-9a-fA-F]{1,4}|U[0-9a-fA-F]{1,8}|[0-7]{1,3}|.)"
    return re.sub(
        "[\ud800-\udbff][\udc00-\udfff]?",
        lambda pair: pair[0].encode("utf-16", "surrogatepass").decode("utf-16", "replace"),
        re.sub(pattern, character, text),
    )


def _parse_windows(text: str, name: str, first_line: int) -> Iterator[Pipeline]:
    """A browser escapes with carets even inside quotes, and doubles every backslash. A person does neither."""
    is_from_browser = re.search(r'\s\^"|\^\\\^"|\^%\^|"\^\n\n', text) is not None
    text = re.sub(r"(?im)^[ \t]*(?:@?echo off|rem\b.*|::.*|#.*)$", "", text)
    quoted = r'"(?:\^\n?.|[^"^\n])*"' if is_from_browser else r'"[^"\n]*"'
    for match in re.finditer(rf"(?s)(?=\S)(?:\^\n?.|{quoted}|[^&\n])+", text):
        line = first_line + text.count("\n", 0, match.start())
        place, command = f"{name}:{line}", match[0]
        if is_from_browser:
            command = re.sub(r"(?s)\^\n?(.)", r"\1", command)
        elif variable := re.search(r"%(?![0-9A-Fa-f]{2})\w+%", command):
            raise unexpected(place, "a value in place of the variable of cmd", variable[0])
        else:
            command = re.sub(rf"(?s)({quoted})|\^\n?(.)", lambda piece: piece[1] or piece[2], command)
        words = _arguments_of_windows(command, place, is_from_browser=is_from_browser)
        yield Pipeline([Command(place, [[word] for word in words])])


def _arguments_of_windows(command: str, place: str, *, is_from_browser: bool) -> list[str]:
    """Follow Microsoft's rules in "Parsing C command-line arguments"."""
    words, is_quoted, is_between = list[str](), False, True
    for match in _ARGUMENT_OF_WINDOWS.finditer(command):
        piece = match[0]
        if piece.isspace() and not is_quoted:
            is_between = True
            continue
        if piece in "|<>" and not is_quoted:
            raise unexpected(place, "a curl command without pipes or redirections", command[match.start() :])
        if match[1] is not None:
            is_escaped, is_double = len(match[1]) % 2 == 1, bool(match[2])
            piece = match[1][: len(match[1]) // 2] + ('"' if is_escaped or (is_double and is_quoted) else "")
            is_quoted ^= is_escaped == is_double
        elif is_from_browser:
            piece = piece[0]
        if is_between:
            words.append("")
        words[-1], is_between = words[-1] + piece, False
    if is_quoted:
        raise BadRecording(f"{place}: expected the end of this command, found an open quote")
    return words
