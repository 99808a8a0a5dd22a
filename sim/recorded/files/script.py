"""Reads curl lines, as in a shell script or from a browser's "Copy as cURL".

It evaluates the few commands that scripts use around curl, and refuses all others. The output of the Nth request is
`{{requestN.response.body}}`, and `jq` appends a path to that.
"""

import re
import uuid
from dataclasses import replace
from hashlib import blake2b

from sim.recorded.files.curl import add_requests
from sim.recorded.files.messages import BadRecording
from sim.recorded.files.shell import Command, Pipeline, Substitution, Variable, Word, parse_script
from sim.recorded.files.source import BYTES_MAX, Source, base64_of, unexpected

_REPLY = re.compile(r"{{(request\d+\.response\.body[^{}]*)}}\s*")
_JQ_PATH = re.compile(r"(?:\.[A-Za-z_]\w*|\.?\[\d+\])+|\.")
_ASSIGNMENT = re.compile(r"[A-Za-z_]\w*=")
_UNKNOWN = "{{the output of another command}}"
"""It may be shown, but not sent."""
_FILTERS = ("jq", "json_pp", "grep", "head", "tail", "cut", "tr", "sed", "awk", "wc", "sort", "less", "printf", "date")
_DEVICES = ("/dev/null", "/dev/stdout", "/dev/stderr")


def read_script(text: str, source: Source, first_line: int = 1) -> None:
    _Script(source).output_of(parse_script(text, source.name, first_line))


class _Script:
    def __init__(self, source: Source) -> None:
        self._source = source
        self._variables: dict[str, str] = {}
        self._drawn = 0

    def output_of(self, pipelines: list[Pipeline]) -> str:
        outputs = []
        for commands, is_fallback in pipelines:
            if not is_fallback:
                output = None
                for command in commands:
                    output = self._run(command, output)
                outputs.append(output or "")
                continue
            request_count, place = len(self._source.requests), commands[0].place
            words = [word for command in commands for word in self._words(command)]
            if words[:1] not in (["true"], [":"], ["exit"], ["echo"]) or len(commands) > 1:
                raise unexpected(place, "true, exit or echo after ||", " ".join(words))
            if len(self._source.requests) > request_count:
                raise BadRecording(f"{place}: expected no request after ||, since it depends on a failure")
        return "".join(outputs)

    def _run(self, command: Command, stdin: str | None) -> str:
        if self._assign(command):
            return ""
        place, words, is_redirected = command.place, self._words(command), False
        for operator, word in command.redirections:
            text = self._joined(word, place)
            if operator.startswith("<"):
                stdin = self._source.body_of(text, place) if operator == "<" else text
                stdin += "\n" if operator == "<<<" else ""
                continue
            is_redirected |= not operator.startswith("2")
            if not operator.endswith("&") and text not in _DEVICES:
                self._source.mark_written(text)
        output = self._call(words or ["cat"], stdin, place)
        return "" if is_redirected else output

    def _assign(self, command: Command) -> bool:
        """Carry out the command if it consists of assignments, and return whether it does."""
        is_declaration = command.words[:1] in ([["export"]], [["readonly"]])
        words = command.words[1:] if is_declaration else command.words
        are_assignments = [isinstance(word[0], str) and _ASSIGNMENT.match(word[0]) for word in words]
        if not (is_declaration or (words and all(are_assignments))):
            return False
        for word in words:
            name, equals, value = self._joined(word, command.place).partition("=")
            if equals:
                self._variables[name] = value
        return True

    def _call(self, words: list[str], stdin: str | None, place: str) -> str:
        match words:
            case ["curl" | "curl.exe" | "/usr/bin/curl", *arguments]:
                return self._curl(arguments, stdin, place)
            case ["echo", "-n", *arguments] | ["printf", "%s", *arguments] if len(arguments) == 1:
                return arguments[0]
            case ["echo", *arguments]:
                return _UNKNOWN if re.match(r"-[neE]+ ", " ".join(arguments)) else " ".join(arguments) + "\n"
            case ["cat", *names]:
                return "".join(self._source.body_of(name, place) for name in names) if names else stdin or ""
            case ["uuidgen"]:
                return f"{uuid.UUID(bytes=self._draw(), version=4)}\n"
            case ["sleep", _]:
                self._source.remark("sleep is left out; `requests.every` sets the pace", place)
                return ""
            case ["set" | "true" | ":", *_]:
                return ""
        return self._filter(words, stdin or "", place)

    def _filter(self, words: list[str], stdin: str, place: str) -> str:
        reply = _REPLY.fullmatch(stdin)
        match words:
            case ["jq", "-r" | "--raw-output" | "-er" | "-re", path] | ["jq", path, "-r"] | ["jq", path] if (
                reply and _JQ_PATH.fullmatch(path)
            ):
                return "{{" + reply[1] + re.sub(r"\.?\[(\d+)\]", r".\1", path).rstrip(".") + "}}\n"
            case ["tr", "-d", '"'] if reply:
                return stdin
            case ["base64"] | ["base64", "-w0"] | ["base64", "-w", "0"]:
                return base64_of(stdin, place)
            case ["printf", text] if not re.search(r"[%\\]", text):
                return text
            case ["python" | "python3", "-m", "json.tool"]:
                return _UNKNOWN
            case [name, *_] if name in _FILTERS:
                return _UNKNOWN
        raise unexpected(place, "a curl command, NAME=VALUE or NAME=$(curl ... | jq -r .field)", " ".join(words))

    def _curl(self, arguments: list[str], stdin: str | None, place: str) -> str:
        requests, first = self._source.requests, len(self._source.requests)
        if any(_UNKNOWN in text for text in (*arguments, stdin or "")):
            expected = "values from echo, cat, base64, uuidgen or `curl ... | jq -r .field`"
            raise BadRecording(f"{place}: expected {expected}, found the output of another command")
        if any(re.search(r"{{request\d+\.response\.body}}", text) for text in (*arguments, stdin or "")):
            raise BadRecording(f"{place}: expected a field from `curl ... | jq -r .field`, found a whole reply")
        prints_body = add_requests(arguments, stdin, place, self._source)
        if not prints_body or len(requests) != first + 1:
            return _UNKNOWN
        requests[first] = replace(requests[first], label=f"request{first + 1}")
        return "{{" + f"request{first + 1}.response.body" + "}}"

    def _draw(self) -> bytes:
        """The values are the same in every run."""
        self._drawn += 1
        return blake2b(f"script {len(self._source.requests)} {self._drawn}".encode(), digest_size=16).digest()

    def _value(self, piece: str | Variable | Substitution) -> str:
        if isinstance(piece, str):
            return piece
        if isinstance(piece, Substitution):
            return self.output_of(piece.pipelines).rstrip("\n")
        if piece.name == "RANDOM":
            return str(int.from_bytes(self._draw()) % 32_768)
        if piece.default is not None:
            return self._variables.get(piece.name) or piece.default
        return self._variables.get(piece.name, "{{" + piece.name + "}}")

    def _joined(self, word: Word, place: str) -> str:
        values = [self._value(piece) for piece in word]
        if (size := sum(map(len, values))) > BYTES_MAX:
            raise BadRecording(f"{place}: expected a value of at most {BYTES_MAX >> 20} MiB, found {size:,} bytes")
        return "".join(values)

    def _words(self, command: Command) -> list[str]:
        """A value outside of quotes is split at white space."""
        words: list[str] = []
        for word in command.words:
            is_open = False
            for piece in word:
                value = self._value(piece)
                is_whole = isinstance(piece, str) or piece.is_quoted or _UNKNOWN in value
                for text in [value] if is_whole else re.findall(r"\s+|\S+", value):
                    if text.isspace() and not is_whole:
                        is_open = False
                    elif is_open:
                        words[-1] += text
                    else:
                        words.append(text)
                        is_open = True
        return words
