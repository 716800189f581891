"""Splits the text of an exercise into its header and its steps.

docs/reference/exercise-format.md specifies the format.

A line is blank, a comment, a field such as `title: Forks`, or a command. No command starts with a word and a colon,
so neither a new field nor a scenario's own command can change the meaning of an existing file.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from engine.base.commands.selection import suggest
from engine.base.errors import CommandError, abbreviate
from engine.base.printable import clean
from scenarios.inputs.text import MEGABYTE, FileType

VERSION = 1
FIRST_LINE = f"swarmscope exercise {VERSION}"
EXERCISE_FILE = FileType("exercise file", MEGABYTE // 10)
MAX_STEPS = 30

HEADER_FIELDS = ("title", "scenario", "preset", "parameters", "seed", "speed", "next")
STEP_FIELDS = ("step", "text", "question", "answer", "correct", "task", "until", "explanation", "look")
COMMAND = ""
"""The field name of a line that is a command."""
_COMMENT = "#"
_TEXT_FIELDS = ("title", "next", "step", "text", "question", "answer", "explanation")

_FIRST_LINE = re.compile(r"swarmscope\s+exercise\s+([0-9]{1,9})\s*(?:#.*)?", re.IGNORECASE)
_FIELD = re.compile(r"\s*([A-Za-z]+)\s*:\s*")
_NUMBERED_FIELD = re.compile(r"([A-Za-z]+)\s*#?[0-9]+\s*:\s*")
_BEFORE_COMMENT = re.compile(r'(?:"(?:[^"\\]|\\.)*"|[^#])*')
_INVISIBLE = dict.fromkeys(map(ord, "\u00ad\u200b\u2060\ufeff"))  # from text that was copied from a web page
_PLAIN_QUOTES = str.maketrans("“”„‘’", '"""\'\'')


class Line(NamedTuple):
    """A field or a command, with its file, its line number and the column at which its `value` starts."""

    source: str
    number: int
    column: int
    field: str
    value: str

    def error(self, message: str, column: int | None = None) -> CommandError:
        """Return an error at this line. `column` counts from the start of the value."""
        position = None if column is None else self.column + column - 1
        return CommandError(message, source=self.source, line=self.number, column=position)


class LineGroup:
    """The lines of the header or of one step. `first` is the line that opens it."""

    def __init__(self, first: Line) -> None:
        self.first = first
        self.lines: list[Line] = []
        self.comments: list[Line] = []

    def all(self, field: str) -> list[Line]:
        """Return the lines of `field`."""
        return [line for line in self.lines if line.field == field]

    def one(self, field: str) -> Line | None:
        """Return the line of `field`, or None. Raise CommandError if there are several."""
        first, second, *_ = *self.all(field), None, None
        if first is not None and second is not None:
            raise second.error(f"`{field}:` is already on line {first.number}; remove one of them")
        return first

    def text(self, field: str) -> str:
        """Return the lines of `field` as one paragraph."""
        return " ".join([line.value for line in self.all(field)])


def split_sections(text: str, source: str) -> tuple[LineGroup, list[LineGroup]]:
    """Return the header and the steps of the file `source`. Raise CommandError with the line of a mistake."""
    lines = _read_lines(text, source)
    first = next((line for line in lines if line.field != _COMMENT), Line(source, 1, 1, COMMAND, ""))
    header = LineGroup(_check_version(first))
    steps: list[LineGroup] = []
    for line in lines:
        if line.field == _COMMENT:
            (steps[-1] if steps else header).comments.append(line)
            continue
        _check_field(line, is_in_step=bool(steps))
        if line.field == "step":
            if len(steps) == MAX_STEPS:
                raise line.error(f"an exercise can have at most {MAX_STEPS} steps; split it into several files")
            steps.append(LineGroup(line))
        elif line.value:
            (header if line.field in HEADER_FIELDS else steps[-1]).lines.append(line)
    if not steps:
        raise header.first.error("the exercise has no step; add a line such as `step: Watch the run`")
    return header, steps


def _read_lines(text: str, source: str) -> Iterator[Line]:
    """Yield the fields, commands and comments. Only text keeps its `#` and its typographic quotes."""
    for number, raw in enumerate(text.split("\n"), 1):
        line = clean(raw.translate(_INVISIBLE)).rstrip()
        if not line:
            continue
        if line.lstrip().startswith("#"):
            yield Line(source, number, 1, _COMMENT, line.lstrip())
            continue
        match = _FIELD.match(line)
        field, start = (match[1].lower(), match.end()) if match else (COMMAND, len(line) - len(line.lstrip()))
        value = line[start:]
        if field == COMMAND or field == "task":  # the parser of commands knows their comments and quotes
            yield Line(source, number, start + 1, field, value)
        elif field in _TEXT_FIELDS:
            yield Line(source, number, start + 1, field, " ".join(value.split()))
        else:
            code = _BEFORE_COMMENT.match(value.translate(_PLAIN_QUOTES))
            yield Line(source, number, start + 1, field, code[0].rstrip() if code else "")


def _check_version(line: Line) -> Line:
    match = _FIRST_LINE.fullmatch(line.value) if line.field == COMMAND else None
    if match is None:
        raise line.error(f"an exercise must start with `{FIRST_LINE}`; add that line, or pass a script with --script")
    if int(match[1]) != VERSION:
        fix = "upgrade Swarmscope" if int(match[1]) > VERSION else f"write `{FIRST_LINE}`"
        raise line.error(f"the exercise has version {match[1]}, but this release reads version {VERSION}; {fix}")
    return line


def check_numbered_field(line: Line) -> None:
    """Raise CommandError if the command `line` is a field with a number, such as `step 2: Crash`."""
    match = _NUMBERED_FIELD.match(line.value)
    if match and (field := match[1].lower()) in STEP_FIELDS:
        raise line.error(f"a field has no number; write `{field}: {abbreviate(line.value[match.end() :])}`")


def _check_field(line: Line, *, is_in_step: bool) -> None:
    """Raise CommandError if the field of `line` is unknown or misplaced."""
    if line.field not in (COMMAND, *HEADER_FIELDS, *STEP_FIELDS):
        hint = suggest(line.field[:40], (*HEADER_FIELDS, *STEP_FIELDS))
        expected = ", ".join(STEP_FIELDS if is_in_step else (*HEADER_FIELDS, "step"))
        raise line.error(f"there is no field {abbreviate(line.field)!r}{hint or f'; expected one of {expected}'}")
    if line.field in HEADER_FIELDS and is_in_step:
        raise line.error(f"`{line.field}:` applies to the whole exercise; move it above the first `step:`")
    if line.field == COMMAND and not is_in_step:
        check_numbered_field(line)
        word, _, rest = line.value.partition(" ")
        if word.lower() in (*HEADER_FIELDS, "step"):
            raise line.error(f"a field needs a colon; write `{word}: {abbreviate(rest)}`")
        raise line.error(f"{abbreviate(line.value)!r} is not a field; to give a command, add a `step:` line above it")
    if line.field in STEP_FIELDS[1:] and not is_in_step:
        raise line.error(f"`{line.field}:` belongs to a step; add a `step:` line above it")
