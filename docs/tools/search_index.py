"""The terms for which the manual's search puts one page first: scenarios, patterns, the glossary and all commands.

Sphinx scores single words and drops common ones, so it cannot tell which page teaches "view change" or "at most once".
"""

import posixpath
import re
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from engine.base.commands.reference import BUILTIN
from scenarios.registry import find, names

ROOT = Path(__file__).parents[2]
PATTERNS = "docs/patterns"
GLOSSARY = "docs/reference/glossary"
COMMAND_LINE = "docs/reference/cli"
COMMANDS = "docs/reference/commands"
MAIN_SECTIONS = ("common-options", "run", "play", "hunt")
"""If several sections list an option, it leads to the first of these, or else to the first on the page."""

HEADING = re.compile(r"(#+) (.+)")
LINK = re.compile(r"\]\(([^)#]+)\.md(?:#([^)]+))?\)")
NAME_AND_TERM = re.compile(r"(.+?)(?: \((.+)\))?")
KEYWORD = re.compile(r"[a-z][a-z0-9_-]*")
OPTION_NAMES = re.compile(r"(?:  |\| `)(?:-\w, )?(--[\w-]+(?:(?:, | / )--[\w-]+)*)")


class Target(NamedTuple):
    """A page as Sphinx names it, such as `docs/scenarios/pbft`, and the anchor of a heading, or "" for the top."""

    page: str
    anchor: str = ""


class IndexEntry(NamedTuple):
    """A term, and the place that explains it."""

    term: str
    target: Target


def index_entries() -> list[IndexEntry]:
    """Return all entries. A term with hyphens or spaces has an entry for each spelling."""
    terms = [*_table_entries(PATTERNS), *_table_entries(GLOSSARY), *_scenario_entries()]
    spelt = {
        IndexEntry(spelling, target)
        for term, target in terms
        for spelling in (term, term.replace("-", " "), term.replace(" ", "-"))
    }
    return sorted({*spelt, *_script_command_entries(), *_command_line_entries()})


def _lines(page: str) -> list[str]:
    return (ROOT / f"{page}.md").read_text(encoding="utf-8").splitlines()


def _anchor(heading: str) -> str:
    return heading.lower().replace(" ", "-")


def _table_entries(page: str) -> Iterator[IndexEntry]:
    """Yield the names in the first column of `page`. Each leads to the first link of its row, or else to `page`."""
    is_in_body = False
    for line in _lines(page):
        if is_in_body and line.startswith("|"):
            target = Target(page)
            if link := LINK.search(line):
                target = Target(posixpath.normpath(f"{posixpath.dirname(page)}/{link[1]}"), link[2] or "")
            terms = NAME_AND_TERM.fullmatch(line.split("|")[1].strip())
            assert terms, f"a row of {page}.md has no name: {line}"
            yield from (IndexEntry(term, target) for term in terms.groups() if term)
        else:
            is_in_body = line.startswith("|---")


def _scenario_entries() -> list[IndexEntry]:
    return [IndexEntry(name, Target(f"docs/scenarios/{name}")) for name in names()]


def _script_command_entries() -> list[IndexEntry]:
    """Return each command of a script once. One that several scenarios declare leads to the first in the menu."""
    targets = {term: Target(COMMANDS, "commands") for usage in BUILTIN for term in _terms_of_command(usage.syntax)}
    for name in names():
        for command in find(name).commands:
            for term in _terms_of_command(command.syntax):
                targets.setdefault(term, Target(f"docs/reference/scenarios/{name}", "commands"))
    return [IndexEntry(*entry) for entry in targets.items()]


def _terms_of_command(syntax: str) -> list[str]:
    """Return the name of a command, and the fixed words that begin its `syntax`, such as `stop` and `stop when`."""
    words = list(takewhile(KEYWORD.fullmatch, syntax.split()))
    return [words[0], " ".join(words)]


def _command_line_entries() -> Iterator[IndexEntry]:
    """Yield each long option once, and each subcommand, so that `hunt` ranks its own section above `node --hunt`."""
    sections: dict[str, list[str]] = {}
    anchor = ""
    for line in _lines(COMMAND_LINE):
        if heading := HEADING.fullmatch(line):
            anchor = _anchor(heading[2])
            if heading[1] == "###":
                yield IndexEntry(heading[2], Target(COMMAND_LINE, anchor))
        elif options := OPTION_NAMES.match(line):
            for option in re.findall(r"--[\w-]+", options[1]):
                sections.setdefault(option, []).append(anchor)
    for option, anchors in sections.items():
        anchor = next((main for main in MAIN_SECTIONS if main in anchors), anchors[0])
        yield IndexEntry(option, Target(COMMAND_LINE, anchor))
