"""Reads elections in PrefLib's ordinal formats (Mattei & Walsh 2013): strict or with ties, complete or incomplete.

The current format and the format before September 2022:

    # NUMBER VOTERS: 59                     3
    # ALTERNATIVE NAME 1: Memphis           1,Memphis
    # ALTERNATIVE NAME 2: Nashville         2,Nashville
    # ALTERNATIVE NAME 3: Knoxville         3,Knoxville
    42: 1,2,3                               59,59,2
    17: 3,{1,2}                             42,1,2,3
                                            17,3,{1,2}
"""

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import islice
from typing import NamedTuple

from engine.base.errors import FileError, ParameterError, abbreviate
from engine.base.numbers import read_integer
from engine.base.printable import clean
from engine.base.separators import normalize_number
from scenarios.inputs.header_search import iterate_lines
from scenarios.inputs.text import MEGABYTE, FileType, check_line_count, decode, read_bytes
from scenarios.voting.protocol.ballots import MAX_CANDIDATES, MAX_VOTERS, Ballots
from scenarios.voting.protocol.choice.profiles import Ranking

SUFFIXES = (".soc", ".soi", ".toc", ".toi")
COMPLETE_TYPES = ("soc", "toc")
BALLOT_FILE = FileType("ballot file", 100 * MEGABYTE)
MAX_LINES = 1_000_000

_METADATA = re.compile(
    r"#\s*(ALTERNATIVE\s+NAME\s+\d{1,9}|NUMBER\s+(?:VOTERS|ALTERNATIVES)|DATA\s+TYPE)\s*:\s*(.+)", re.I
)
_VOTER_COUNT = re.compile(r"^[ \t]*(\d{1,9})[ \t]*:", re.MULTILINE)
_TIER = re.compile(r"\d{1,9}|\{[\d,]*\}")
_ORDER = re.compile(rf"(\d{{1,9}}):((?:{_TIER.pattern})(?:,(?:{_TIER.pattern}))*)")
_PUNCTUATION = re.compile(r" ?([:,{}]) ?")
_OLD_ALTERNATIVE = re.compile(r"(\d{1,9})\s*,\s*(.+)")
_OLD_TOTALS = re.compile(r"(\d{1,9})\s*,\s*(\d{1,9})\s*,\s*\d+")


class _Line(NamedTuple):
    number: int
    text: str


class _Header(NamedTuple):
    """The declarations of a file: the name of each alternative by its number, and any totals."""

    names: dict[str, str]
    voters: int | None
    alternatives: int | None
    data_type: str = ""


def read_preflib(path: str) -> Ballots:
    """Read a PrefLib file. Alternatives without declared names are called by their numbers.

    Raises ParameterError, with the line, if the file is invalid or contradicts its own header.
    """
    label = f"profile={path}"
    try:
        return _parse(read_bytes(path, BALLOT_FILE, label), label)
    except FileError as error:
        raise ParameterError(str(error)) from None


def format_preflib(ballots: Ballots) -> str:
    """Return a PrefLib file that has only the candidates and the votes of `ballots`."""
    numbers = {name: str(number) for number, name in enumerate(ballots.candidates, 1)}

    def format_tier(tier: tuple[str, ...]) -> str:
        return numbers[tier[0]] if len(tier) == 1 else f"{{{','.join([numbers[name] for name in tier])}}}"

    lines = ["# DATA TYPE: toi", *(f"# ALTERNATIVE NAME {number}: {name}" for name, number in numbers.items())]
    lines += [f"{count}:{','.join(map(format_tier, ranking)) or '{}'}" for ranking, count in ballots.votes]
    return "\n".join(lines) + "\n"


@lru_cache(maxsize=2)  # by contents: every rewind and every run of a sweep sets up the scenario again
def _parse(data: bytes, label: str) -> Ballots:
    contents = decode(data, BALLOT_FILE, label)
    check_line_count(contents, MAX_LINES, BALLOT_FILE, label)
    voters = 0
    for count in _VOTER_COUNT.finditer(contents):  # refuse an oversized election before any order is parsed
        voters += int(count[1])
        _check_voter_limit(voters, label)
    orders = (line for line in _lines(contents) if not line.text.startswith("#"))
    first = next(orders, None)
    if first and first.text.rstrip(",;").isdecimal():
        header = _read_old_header(first, orders, label)
        orders = (line._replace(text=line.text.replace(",", ":", 1)) for line in orders)
    else:
        header = _read_metadata(_lines(contents), label)
        orders = (line for line in _lines(contents) if not line.text.startswith("#"))
    _check_names(header, label)
    parser = _OrderParser(header.names, label)
    votes = [parser.parse(line) for line in orders]
    voters = sum(count for _, count in votes)
    _check_voter_limit(voters, label)
    if header.voters is not None and header.voters != voters:
        raise FileError(
            f"{label} declares {header.voters:,} voters, but its ballots add up to {voters:,}; "
            "the file is truncated or was edited. Restore it, or correct the declared number"
        )
    candidates = tuple(header.names.values() or parser.candidates)
    warnings = _inconsistencies(header, len(candidates), parser.last_line, votes, label)
    return Ballots(candidates, tuple(votes), tuple(warnings))


def _lines(contents: str) -> Iterator[_Line]:
    """Yield the lines that are not blank, one at a time, so that a large file is in memory only once."""
    for number, line in enumerate(iterate_lines(contents), 1):
        yield from (_Line(number, text) for part in line.splitlines() if (text := part.strip()))


def _check_voter_limit(voters: int, label: str) -> None:
    if voters > MAX_VOTERS:
        raise FileError(f"{label} has too many voters: the limit is {MAX_VOTERS:,}")


def _check_names(header: _Header, label: str) -> None:
    if len(header.names) > MAX_CANDIDATES:
        raise FileError(f"{label} has {len(header.names):,} alternatives, but the limit is {MAX_CANDIDATES}")
    if len(set(header.names.values())) < len(header.names):
        raise FileError(f"{label}: two alternatives have the same name; give each its own")


def _read_metadata(lines: Iterable[_Line], label: str) -> _Header:
    """Read the `# KEY: value` lines of the current format."""
    values: dict[str, str] = {}
    names = {}
    totals = {}
    for line in lines:
        match = _METADATA.fullmatch(line.text) if line.text.startswith("#") else None
        if match is None:
            continue
        key = " ".join(match[1].upper().split())
        value = match[2]
        if values.setdefault(key, value) != value:
            raise FileError(f"{label}, line {line.number} declares {key} again with another value; remove one of them")
        if key.startswith("ALTERNATIVE"):
            names[str(int(key.split()[-1]))] = clean(value)
        elif key.startswith("NUMBER"):
            totals[key] = read_integer(normalize_number(value[:20].rstrip(",;"), "."))
    data_type = values.get("DATA TYPE", label[-3:]).lower()
    return _Header(names, totals.get("NUMBER VOTERS"), totals.get("NUMBER ALTERNATIVES"), data_type)


def _read_old_header(first: _Line, rest: Iterator[_Line], label: str) -> _Header:
    """Read the header of the old format, which starts with the line `first`. The orders stay in `rest`."""
    digits = first.text.rstrip(",;")
    count = int(digits) if len(digits) < 10 else MAX_LINES
    lines = [first, *islice(rest, count + 1)]
    if len(lines) < count + 2:
        raise FileError(
            f"{label}, line {lines[0].number}: in PrefLib's old format, this line announces {abbreviate(digits)} "
            "alternatives and a line of totals, but the file ends before them"
        )
    names = {}
    for line in lines[1 : count + 1]:
        match = _OLD_ALTERNATIVE.fullmatch(line.text.rstrip(",; "))
        if match is None or str(int(match[1])) in names:
            raise FileError(
                f"{label}, line {line.number}: PrefLib's old format needs a new alternative here, as in 1,Soup"
            )
        names[str(int(match[1]))] = clean(match[2])
    totals = _OLD_TOTALS.fullmatch(lines[count + 1].text.rstrip(",;"))
    if totals is None:
        raise FileError(
            f"{label}, line {lines[count + 1].number}: PrefLib's old format needs the numbers of voters, votes and "
            "distinct orders here, as in 9,9,3"
        )
    _check_voter_limit(int(totals[2]), label)
    return _Header(names, int(totals[2]), count, label[-3:].lower())


class _OrderParser:
    """Parses lines such as `17: 3,{1,2}`. Equal tiers share one tuple, which keeps large elections small."""

    def __init__(self, names: dict[str, str], label: str) -> None:
        self.last_line = 0
        self.candidates: dict[str, None] = {}  # those that the orders so far have named
        self._names = names
        self._label = label
        self._tiers: dict[str, tuple[str, ...]] = {}

    def parse(self, line: _Line) -> tuple[Ranking, int]:
        """Return the ranking on a line, and its number of voters. Raises FileError."""
        self.last_line = line.number
        text = line.text.partition("#")[0].rstrip(",; \t").replace(": ", ":", 1)
        match = _ORDER.fullmatch(text) or _ORDER.fullmatch(_PUNCTUATION.sub(r"\1", " ".join(text.split())))
        if match is None:
            raise FileError(
                f"{self._label}, line {line.number}: expected a count and an order in PrefLib's format, such as "
                f"17: 3,{{1,2}},4, found {abbreviate(line.text)!r}"
            )
        texts = _TIER.findall(match[2]) if "{" in match[2] else match[2].split(",")
        tiers = [self._tiers.get(tier) or self._new_tier(tier, line) for tier in texts]
        ranking = tuple(filter(None, tiers))
        if len(set().union(*ranking)) < sum(map(len, ranking)):
            raise FileError(f"{self._label}, line {line.number}: the order names an alternative more than once")
        return ranking, int(match[1])

    def _new_tier(self, text: str, line: _Line) -> tuple[str, ...]:
        numbers = [number.lstrip("0") or "0" for number in re.findall(r"\d+", text)]
        if self._names and (unknown := next((number for number in numbers if number not in self._names), None)):
            raise FileError(f"{self._label}, line {line.number}: alternative {abbreviate(unknown)} is not declared")
        tier = self._tiers[text] = tuple(sorted(self._names.get(number, number) for number in numbers))
        self.candidates |= dict.fromkeys(tier)
        if len(self.candidates) > MAX_CANDIDATES:
            raise FileError(f"{self._label} has too many alternatives: the limit is {MAX_CANDIDATES}")
        return tier


def _inconsistencies(
    header: _Header, candidates: int, last_line: int, votes: list[tuple[Ranking, int]], label: str
) -> list[str]:
    """Return warnings about signs of damage that still leave the election countable."""
    warnings = []
    if header.alternatives is not None and header.alternatives != candidates:
        warnings.append(f"{label} declares {header.alternatives:,} alternatives, but names {candidates}")
    sizes = [sum(map(len, ranking)) for ranking, _ in votes] if header.data_type in COMPLETE_TYPES else []
    if len(sizes) > 1 and sizes[-1] < min(sizes[:-1]) == candidates:
        warnings.append(
            f"{label}, line {last_line}: the last order ranks only {sizes[-1]} of {candidates} alternatives, "
            "unlike all others; the file may be truncated"
        )
    return warnings
