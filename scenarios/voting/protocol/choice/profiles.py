"""Rankings of candidates, and preference profiles, which give the number of votes for each ranking."""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from fractions import Fraction
from functools import cached_property
from itertools import chain, filterfalse
from operator import add
from unicodedata import normalize

from engine.base.errors import ParameterError

Ranking = tuple[tuple[str, ...], ...]
"""Candidates in tiers, best first. Candidates in one tier are tied, and omitted ones are tied for last place.

An empty ranking is an abstention.
"""

Votes = Iterable[tuple[Ranking, int]]
"""Rankings, each with its number of votes."""

Score = int | Fraction  # never a float, so that ties are exact

CANDIDATE_NAME = re.compile(r"\w[\w .'-]{0,23}")


def sort_alphabetically(candidates: Iterable[str]) -> tuple[str, ...]:
    """Sort `candidates` into the order that breaks ties: alphabetical, ignoring case and accents."""
    return tuple(sorted(candidates, key=lambda name: (normalize("NFKD", name).casefold(), name)))


def strict_ranking(order: Iterable[str]) -> Ranking:
    """Return `order` as a ranking without ties."""
    return tuple([(name,) for name in order])


def ranked_names(ranking: Ranking) -> list[str]:
    """Return the candidates in `ranking`, best first."""
    return list(chain.from_iterable(ranking))


def is_valid(ranking: Ranking, candidates: Collection[str]) -> bool:
    """Return whether `ranking` contains only `candidates`, each at most once, and has no empty tier."""
    names = ranked_names(ranking)
    return all(ranking) and len(set(names).intersection(candidates)) == len(names)


def restrict_ranking(ranking: Ranking, candidates: Collection[str]) -> Ranking:
    """Return `ranking` without the names that are not in `candidates`."""
    if set(candidates).issuperset(chain.from_iterable(ranking)) and all(ranking):
        return ranking  # voters with the same ranking share it, which keeps large elections small
    tiers = [tuple([name for name in tier if name in candidates]) for tier in ranking]
    return tuple(filter(None, tiers))


def with_clone(ranking: Ranking, original: str, clone: str, *, is_ahead: bool) -> Ranking:
    """Return `ranking` with `clone` directly above (`is_ahead`), below or tied with `original` (Tideman 1987)."""
    tiers: list[tuple[str, ...]] = []
    for tier in ranking:
        if tier == (original,):
            tiers += [(clone,), tier] if is_ahead else [tier, (clone,)]
        else:
            tiers.append((*tier, clone) if original in tier else tier)
    return tuple(tiers)


def prefers(ranking: Ranking, candidate: str, rival: str) -> bool:
    """Return whether `ranking` has `candidate` strictly above `rival`."""
    return next((rival not in tier for tier in ranking if candidate in tier or rival in tier), False)


class Profile:
    """The immutable votes of an election, without abstentions. `eligible` is the number of votes that could be cast.

    `votes` are added to those of `base`, whose counts are reused. This makes it cheap to try thousands of ballots.
    """

    def __init__(self, candidates: Sequence[str], votes: Votes, eligible: int = 0, base: Profile | None = None) -> None:
        self.candidates = tuple(candidates)
        self._base = base
        self._added = Counter[Ranking]()
        for ranking, weight in votes:
            if ranking:
                self._added[ranking] += weight
        self.total: int = self._added.total() + (base.total if base else 0)
        self.eligible = eligible or self.total
        self._first_places: dict[tuple[str, ...], dict[str, Score]] = {}
        self._piles = _Piles(self._added)

    def with_votes_added(self, votes: Votes) -> Profile:
        """Return this profile with `votes` added. A negative number removes votes."""
        return Profile(self.candidates, votes, self.eligible, self)

    @cached_property
    def votes(self) -> Counter[Ranking]:
        """The number of votes for each ranking."""
        return self._base.votes + self._added if self._base else self._added

    @cached_property
    def support(self) -> list[list[int]]:
        """The pairwise matrix: `support[a][b]` votes rank the candidate at index `a` above the one at `b`."""
        added = _pairwise_support(self.candidates, self._added)
        if self._base is None:
            return added
        return [list(map(add, *rows, strict=False)) for rows in zip(self._base.support, added, strict=True)]

    @cached_property
    def margins(self) -> list[list[int]]:
        """The pairwise margins: `margins[a][b]` is the lead of candidate `a` over `b`, negative for a defeat."""
        support = self.support
        return [[votes - support[b][a] for b, votes in enumerate(row)] for a, row in enumerate(support)]

    def first_places(self, remaining: tuple[str, ...]) -> Mapping[str, Score]:
        """Return each candidate's first-place votes if only the `remaining` candidates are in the race.

        Tied favourites share a vote. A ballot that ranks none of them is exhausted and does not count.
        """
        if remaining not in self._first_places:
            votes: dict[str, Score] = dict.fromkeys(remaining, 0)
            if self._base:
                votes.update(self._base.first_places(remaining))
            for favourites, weight in self._piles.totals(remaining).items():
                for name in favourites:
                    votes[name] += weight if len(favourites) == 1 else Fraction(weight, len(favourites))
            self._first_places[remaining] = votes
        return self._first_places[remaining]


class _Piles:
    """Rankings sorted into piles by their favourites among the remaining candidates, as in a manual run-off count.

    When candidates are eliminated, only their piles are sorted again.
    """

    def __init__(self, votes: Mapping[Ranking, int]) -> None:
        self._votes = votes
        self._remaining: frozenset[str] = frozenset()
        self._piles: dict[tuple[str, ...], list[tuple[Ranking, int]]] = {}
        self._totals: dict[tuple[str, ...], int] = {}

    def totals(self, candidates: Collection[str]) -> Mapping[tuple[str, ...], int]:
        """Return the votes for each group of tied favourites, if only `candidates` remain."""
        remaining = frozenset(candidates)
        unsorted: list[tuple[Ranking, int]] = []
        if remaining <= self._remaining:
            for favourites in [pile for pile in self._piles if not remaining.issuperset(pile)]:
                unsorted += self._piles.pop(favourites)
                del self._totals[favourites]
        else:
            unsorted += self._votes.items()
            self._piles.clear()
            self._totals.clear()
        self._remaining = remaining
        for ranking, weight in unsorted:
            if tier := next(filterfalse(remaining.isdisjoint, ranking), None):
                favourites = tier if len(tier) == 1 else tuple(filter(remaining.__contains__, tier))
                self._piles.setdefault(favourites, []).append((ranking, weight))
                self._totals[favourites] = self._totals.get(favourites, 0) + weight
        return self._totals


def _pairwise_support(candidates: Sequence[str], votes: Mapping[Ranking, int]) -> list[list[int]]:
    """Return the pairwise matrix of `votes`, whose weights may be negative.

    Each row is summed as one integer with a bit field per rival. A ranking then costs one addition per candidate
    instead of one per pair, which matters for 100,000 rankings of 50 candidates.
    """
    offset = sum(map(abs, votes.values()))  # keeps every field positive
    bits = (2 * offset).bit_length()
    field = {name: 1 << (bits * index) for index, name in enumerate(candidates)}
    all_fields = sum(field.values())
    rows = dict.fromkeys(candidates, offset * all_fields)
    for ranking, weight in votes.items():
        ranked_lower = all_fields
        for tier in ranking:
            for name in tier:
                ranked_lower -= field.get(name, 0)
            for name in tier:
                if name in rows:
                    rows[name] += weight * ranked_lower
    mask = (1 << bits) - 1
    return [[(row >> (bits * index) & mask) - offset for index in range(len(candidates))] for row in rows.values()]


def format_ranking(ranking: Ranking) -> str:
    """Format `ranking` as `A>B=C`, or as `abstain` if it is empty."""
    return ">".join(map("=".join, ranking)) or "abstain"


def parse_ranking(text: str) -> Ranking:
    """Parse a ranking in the notation of `format_ranking`. Raises ParameterError."""
    if text.strip().lower() == "abstain":
        return ()
    ranking = tuple([tuple(sorted(map(str.strip, tier.split("=")))) for tier in text.split(">")])
    if not all(map(CANDIDATE_NAME.fullmatch, ranked_names(ranking))) or not is_valid(ranking, ranked_names(ranking)):
        raise ParameterError(
            f"{text.strip()!r:.40} is not a ranking; name each candidate once, best first, as in A>B=C>D"
        )
    return ranking
