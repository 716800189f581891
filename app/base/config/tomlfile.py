"""Reads a TOML file that people edit by hand, one statement at a time, so that a mistake affects only its own line."""

import difflib
import re
import tomllib
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from app.base.storage.files import FileError, replace_file
from app.base.storage.old_encodings import convert_utf16_or_32
from engine.base.printable import clean
from scenarios.inputs.text import FileType, read_bytes

MAX_BYTES = 100_000
MAX_VALUE_LINES = 500  # a value is parsed again after each of its lines

_LINE = re.compile(r"[^\r\n]*(?:\r\n|\r|\n)|[^\r\n]+")
_STATEMENT_START = re.compile(r"""\s*(?:\[+\s*[\w."'-]+\s*\]|[\w."'-]+\s*=)""")
_BROKEN_HEADER = re.compile(r"\s*(?:\[+\s*([\w-]+)|([\w-]+)\s*\])")
_POSITION = re.compile(r" \(at (?:line \d+, column \d+|end of document)\)$")
_STRING = r"""(?:"{3}.*?"{3}|'{3}.*?'{3}|"(?:[^"\\]|\\.)*"|'[^']*')"""
_INCOMPLETE = "(at end of document)"

Name = tuple[str, ...]


class Assignment(NamedTuple):
    """A value, its full name including the section, and the first and last line (from 1) of its statement."""

    name: Name
    value: Any
    section: Name
    line: int
    last_line: int


class Header(NamedTuple):
    """A line such as `[keys]`."""

    name: Name
    line: int


class TomlFile:
    """The valid statements of a TOML file, and a warning for each line that is ignored."""

    def __init__(self, path: Path, text: str = "") -> None:
        self.path = path
        self.entries: list[Assignment] = []
        self.headers: list[Header] = []
        self._lines: list[str] = _LINE.findall(text)
        self._warnings: list[tuple[int, str]] = []
        self._defined: dict[Name, int] = {}
        self._parse()

    @classmethod
    def read(cls, path: Path, file_type: str) -> TomlFile:
        """Read a settings file or a theme. `file_type` names it in errors. Raises FileError."""
        data = convert_utf16_or_32(read_bytes(path, FileType(file_type, MAX_BYTES)))
        # Bytes of another encoding, typically in a comment, survive reading and writing.
        text = data.decode("utf-8-sig", "surrogateescape")
        if "\0" in text:
            raise FileError(f"{path} is not a text file; save it as UTF-8")
        return cls(path, text)

    @property
    def warnings(self) -> tuple[str, ...]:
        """The warnings in line order. Each names the file, the line and the fix."""
        return tuple(clean(f"{self.path}, line {line}: {text}") for line, text in sorted(self._warnings))

    def warn(self, line: int, text: str) -> None:
        """Add a warning about a line."""
        self._warnings.append((line, text))

    def save_string(self, section: str, key: str, value: str) -> None:
        """Set one string in the file, and keep its other lines and its comments. Raises FileError."""
        import tomlkit  # imported late, so that the menu opens sooner

        text = "".join(self._lines)
        newline = "\r\n" if "\r\n" in text else "\n"
        try:
            document = tomlkit.parse(text.replace(newline, "\n"))
        except (tomlkit.exceptions.TOMLKitError, RecursionError) as error:
            raise FileError(clean(f"{self.path} is not valid TOML ({error}); correct it, and try again")) from None
        table = document.setdefault(section, {})
        if not isinstance(table, dict):
            raise FileError(f"{section} is not a section in {self.path}; write [{section}] on a line of its own")
        table[key] = value
        text = tomlkit.dumps(document).replace("\n", newline)
        replace_file(self.path, text.encode("utf-8", "surrogateescape"))

    def _parse(self) -> None:
        section: Name = ()
        line = 1
        while line <= len(self._lines):
            text = self._lines[line - 1]
            if text.lstrip().startswith("[") or _BROKEN_HEADER.match(text):
                section = self._parse_header(line)
                line += 1
                continue
            data, last_line = self._parse_assignment(line)
            for name, value in _flatten(data, section):
                self._add(Assignment(name, value, section, line, last_line))
            line = last_line + 1

    def _parse_header(self, line: int) -> Name:
        """Return the section that begins at a line. A malformed header still begins the section that it names."""
        text = self._lines[line - 1]
        name: Name = ()
        try:
            table: Any = _parse_toml([text])
        except ValueError:
            table = None
        while isinstance(table, dict) and table:
            [(part, table)] = table.items()
            name += (part,)
        if table != {}:
            match = _BROKEN_HEADER.match(text)
            name = (match[1] or match[2],) if match else ("",)
            self.warn(line, f"invalid section header; write [{name[0] or 'name'}] on a line of its own")
        self.headers.append(Header(name, line))
        return name

    def _parse_assignment(self, first: int) -> tuple[dict[str, Any], int]:
        """Return the values of the statement that begins at a line, and its last line. An array can span lines."""
        accepted: list[str] = []
        line = first
        while line <= min(len(self._lines), first + MAX_VALUE_LINES):
            text = self._lines[line - 1]
            try:
                return _parse_toml([*accepted, text]), line
            except ValueError as error:
                reason = _POSITION.sub("", str(error))
                if str(error).endswith(_INCOMPLETE):
                    accepted.append(text)
                elif not accepted:
                    self.warn(line, f'invalid TOML ({reason}); write name = "value", with straight quotes')
                    return {}, line
                elif _STATEMENT_START.match(text):
                    break
                else:
                    self.warn(line, f"invalid TOML ({reason}); quote each item and separate items with commas")
            line += 1
        self.warn(first, "the value is not closed; add the missing bracket or quotes")
        is_array = self._lines[first - 1].partition("=")[2].lstrip().startswith("[")
        return {}, line - 1 if is_array else first

    def _add(self, entry: Assignment) -> None:
        if entry.name in self._defined:
            earlier = self._defined[entry.name]
            self.warn(entry.line, f"{entry.name[-1]} is already set on line {earlier}; remove one of the two lines")
        else:
            self._defined[entry.name] = entry.line
            self.entries.append(entry)


def suggest_fix(name: str, known: Collection[str], default: str = "") -> str:
    """Return the fix for an unknown name: the closest known name, or else `otherwise` or a list of all names."""
    if close := difflib.get_close_matches(name.lower(), known, n=1):
        return f"did you mean {close[0]}?"
    return default or f"use one of {', '.join(known)}"


def _parse_toml(lines: list[str]) -> dict[str, Any]:
    try:
        return tomllib.loads("".join(_replace_non_breaking_spaces(line.rstrip("\r\n")) + "\n" for line in lines))
    except RecursionError:
        raise ValueError("Brackets are nested too deeply") from None


def _replace_non_breaking_spaces(line: str) -> str:
    """Replace the non-breaking spaces outside strings. Text copied from a web page often has them."""
    return re.sub(f"({_STRING})|\xa0", lambda match: match[1] or " ", line)


def _flatten(data: dict[str, Any], prefix: Name) -> Iterator[tuple[Name, Any]]:
    unvisited = [((*prefix, name), value) for name, value in reversed(data.items())]
    while unvisited:
        name, value = unvisited.pop()
        if isinstance(value, dict):
            unvisited += [((*name, part), inner) for part, inner in reversed(value.items())]
        else:
            yield name, value
