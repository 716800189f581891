"""The ballots of an election, their limits, and the inline notation `A>B>C:3; B>C>A:2`."""

import re
from collections.abc import Collection, Sequence
from typing import NamedTuple

from engine.base.errors import ParameterError
from engine.base.lines import normalize_line_ends
from scenarios.voting.protocol.choice.profiles import Ranking, parse_ranking, ranked_names

MAX_VOTERS = 250_000
MAX_CANDIDATES = 100

_COUNT = re.compile(r"\s*[0-9]{1,9}")
_NAME_THEN_COUNT = re.compile(r"(?P<name>.+?)(?:\s*(?P<times>x)\s*|\s+)(?P<count>\d+)(?P<suffix>x?)")
_COUNT_THEN_NAME = re.compile(r"(?P<count>\d+)\s*(?P<times>x?)\s+(?P<name>.+)")
_RANKING_WITH_NUMBER = re.compile(r"[^:\d]+[\s=]\d+|\d+[\s=][^:\d]+")


class Ballots(NamedTuple):
    """The candidates, each ranking with its number of voters, and warnings about the input."""

    candidates: tuple[str, ...]
    votes: tuple[tuple[Ranking, int], ...]
    warnings: tuple[str, ...] = ()


def parse_ballots(text: str) -> Ballots:
    """Parse rankings that are separated by semicolons or line ends. Each has one voter, or the number after its colon.

    Raises ParameterError if a ranking is invalid, or if a number of voters lacks its colon.
    """
    parts = [part.strip() for part in re.split("[;\n]", normalize_line_ends(text)) if part.strip()]
    votes = []
    for part in parts:
        ranking, colon, count = part.partition(":")
        if colon and not _COUNT.fullmatch(count):
            raise ParameterError(f"{part!r:.40} has no number of voters after its colon; write A>B>C:3; B>C>A:2")
        votes.append((parse_ranking(ranking), int(count or 1)))
    candidates = tuple(dict.fromkeys(name for ranking, _ in votes for name in ranked_names(ranking)))
    for part, (ranking, _) in zip(parts, votes, strict=True):
        if ranking and ":" not in part:
            _check_no_count_in_name(part, ranked_names(ranking), candidates)
    return Ballots(candidates, tuple(votes), tuple(_ballot_warnings(parts, candidates)))


def _check_no_count_in_name(part: str, ranked: Sequence[str], candidates: Collection[str]) -> None:
    """Raise ParameterError for `A>B x2`, or for `A>B 2` and `2 A>B` if other rankings have the plain name."""
    names = [name.strip() for name in re.split("[>=]", part)]
    for name, pattern in ((names[-1], _NAME_THEN_COUNT), (names[0], _COUNT_THEN_NAME)):
        match = pattern.fullmatch(name)
        if match is None or match["name"] in ranked:
            continue
        has_times_sign = bool(re.search(r"\sx\s*\d+$|\s\d+x$|^\d+\s*x\s", name))
        if has_times_sign or match["name"] in candidates or match["name"].lower() in ("yes", "no", "abstain"):
            corrected = f"{part.replace(name, match['name'])}:{match['count']}"
            raise ParameterError(
                f"{part!r:.60} is ambiguous: write {corrected} for {match['count']} voters, or {part}:1 if {name!r} "
                "is a candidate's name"
            )


def _ballot_warnings(parts: Sequence[str], candidates: Sequence[str]) -> list[str]:
    warnings = []
    spellings: dict[str, str] = {}
    for name in candidates:
        if (other := spellings.setdefault("".join(name.casefold().split()), name)) != name:
            warnings.append(f"the profile has both {other!r} and {name!r}, which count as different candidates")
    if len(parts) > 1 and all(_RANKING_WITH_NUMBER.fullmatch(part) for part in parts):
        warnings.append(
            f"the number in {parts[0]!r:.40} is read as part of a candidate's name; a number of voters follows a "
            "colon, as in A>B:2"
        )
    return warnings
