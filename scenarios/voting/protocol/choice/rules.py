"""Voting rules, as defined in W. Zwicker, Introduction to the Theory of Voting (Handbook of Computational Social
Choice, chapter 2, 2016). Each rule is a function from a profile to a count. Ties are broken by the order of the
profile's candidates: the first tied candidate wins, and the last is eliminated.

The rules follow Zwicker, *Introduction to the Theory of Voting* (2016).

- `simple` and `two-thirds` need more than half, or at least two thirds, of the votes cast, ignoring abstentions.
- `absolute` and `unanimous` need more than half, or all, of the eligible voters.
- `weighted` needs more than half of the total weight. Only the four rules above ignore `weights`.
- `plurality` counts first places. Tied favourites share a vote.
- `borda` gives a point per rival ranked lower, and half a point for a tie.
- `copeland` counts head-to-head wins, and half for a draw.
- `irv` eliminates last places until a candidate has a majority of the ballots that are not exhausted.
- `schulze` compares the strongest paths of wins, by margin.
- `kemeny` elects the top of the order that agrees with the ballots on the most pairs.
- `approval` gives a point to the upper half of a ranking, including the middle. `A=B=C>D` approves three.

The first five are majority rules. They decide between `yes` and `no`, and `no` wins unless `yes` has its majority. With
other candidates they count first places, and may elect none.
"""

from collections.abc import Callable, Sequence
from fractions import Fraction
from itertools import product

from msgspec import Struct

from scenarios.voting.protocol.choice.profiles import Profile, Score

STATUS_QUO = "no"
"""The default winner if no candidate has the required majority, provided that it is a candidate."""

KEMENY_MAX_CANDIDATES = 8
"""The limit that keeps Kemeny's rule fast. The rule is NP-hard."""


class RuleResult(Struct, frozen=True):
    """The result of applying a rule to a profile: the winner, if any, and a score for each candidate."""

    winner: str | None
    scores: tuple[Score, ...]
    is_tied: bool = False  # whether a tie had to be broken
    margin: Score = 0  # a lower bound of the margin of victory: changing fewer votes cannot change the winner
    needed: int = 0  # the votes that a majority rule requires


Rule = Callable[[Profile], RuleResult]


def condorcet_winner(profile: Profile) -> str | None:
    """Return the candidate who beats every other one head to head (Condorcet 1785), or None."""
    margins = zip(profile.candidates, _worst_margins(profile), strict=True)
    return next((name for name, margin in margins if margin > 0), None)


def plurality(profile: Profile) -> RuleResult:
    """Elect the candidate with the most first places."""
    return _count_by_points(profile, list(profile.first_places(profile.candidates).values()), 1)


def borda(profile: Profile) -> RuleResult:
    """Award a point for each rival ranked lower, and half a point for each tied rival."""
    rivals = len(profile.candidates) - 1
    return _count_by_points(
        profile, [Fraction(rivals * profile.total + sum(row), 2) for row in profile.margins], rivals
    )


def approval(profile: Profile) -> RuleResult:
    """Award a point to each candidate in the upper half of a ranking, including the middle.

    A ranking with two tiers, such as A=B=C>D, is therefore the approval ballot of Brams & Fishburn (1978).
    """
    points = dict.fromkeys(profile.candidates, 0)
    for ranking, weight in profile.votes.items():
        above = 0
        for tier in ranking:
            if above > len(points) - above - len(tier):
                break
            for name in tier:
                points[name] += weight
            above += len(tier)
    return _count_by_points(profile, list(points.values()), 1)


def instant_runoff(profile: Profile) -> RuleResult:
    """Eliminate the candidate with the fewest first places until one has a majority."""
    remaining = list(profile.candidates)
    gaps: list[Score] = []
    is_tied = False
    while True:
        votes = profile.first_places(tuple(remaining))
        order = sorted(remaining, key=lambda name: -votes[name])
        lead = 2 * votes[order[0]] - sum(votes.values())
        if lead > 0 or len(remaining) <= 2:
            closest = min([lead, *gaps])
            scores = tuple([votes.get(name, 0) for name in profile.candidates])
            return RuleResult(order[0] if profile.total else None, scores, is_tied or not lead, Fraction(closest, 2))
        gaps.append(votes[order[-2]] - votes[order[-1]])
        is_tied = is_tied or _is_elimination_tied([votes[name] for name in order])
        remaining.remove(order[-1])


def _is_elimination_tied(votes: Sequence[Score]) -> bool:
    """Return whether a tie for last place could affect a run-off. `votes` are in descending order.

    It cannot if some group at the bottom, with all the tied candidates in it, has fewer votes in total than the next
    candidate: the whole group is then eliminated first, in any order.
    """
    tied = votes.count(votes[-1])
    return tied > 1 and not any(sum(votes[-size:]) < votes[-size - 1] for size in range(tied, len(votes)))


def copeland(profile: Profile) -> RuleResult:
    """Elect the candidate with the most pairwise wins. A draw counts as half a win."""
    half_wins = [2 * sum([margin > 0 for margin in row]) + row.count(0) - 1 for row in profile.margins]
    return _count_by_pairs(profile, [Fraction(wins, 2) for wins in half_wins])


def schulze(profile: Profile) -> RuleResult:
    """Elect the candidate with the strongest paths of pairwise wins (Schulze 2011, §2.3).

    A path is as strong as its smallest margin; Floyd–Warshall finds the strongest ones. A candidate's score is the
    number of rivals that have no stronger path to it than it has to them.
    """
    paths = [row.copy() for row in profile.margins]
    indexes = range(len(profile.candidates))
    for via, a in product(indexes, repeat=2):
        to_via = paths[a][via]
        paths[a] = [max(direct, min(to_via, onward)) for direct, onward in zip(paths[a], paths[via], strict=True)]
    return _count_by_pairs(profile, [sum([paths[a][b] >= paths[b][a] for b in indexes if b != a]) for a in indexes])


def kemeny(profile: Profile) -> RuleResult:
    """Elect the first candidate of the order that agrees most with the ballots (Kemeny 1959).

    This uses dynamic programming: the best order of a set is one member followed by the best order of the rest. A
    candidate's score is the number of pairwise agreements of the best order that starts with it.
    """
    support = profile.support
    best = [0]
    headed_by: list[int] = []
    for subset in range(1, 1 << len(support)):
        members = [index for index in range(len(support)) if subset >> index & 1]
        headed_by = [sum([support[a][b] for b in members]) + best[subset ^ 1 << a] for a in members]
        best.append(max(headed_by))
    return _count_by_pairs(profile, headed_by)


def simple_majority(profile: Profile) -> RuleResult:
    """Require more than half of the votes cast, not counting abstentions."""
    return _count_majority(profile, profile.total // 2 + 1)


def absolute_majority(profile: Profile) -> RuleResult:
    """Require more than half of the eligible votes."""
    return _count_majority(profile, profile.eligible // 2 + 1)


def two_thirds_majority(profile: Profile) -> RuleResult:
    """Require two thirds of the votes cast, not counting abstentions."""
    return _count_majority(profile, max(1, (2 * profile.total + 2) // 3))


def unanimity(profile: Profile) -> RuleResult:
    """Require all eligible votes."""
    return _count_majority(profile, max(1, profile.eligible))


UNWEIGHTED: dict[str, Rule] = {
    "simple": simple_majority,
    "absolute": absolute_majority,
    "two-thirds": two_thirds_majority,
    "unanimous": unanimity,
}
"""The rules under which each voter has one vote, regardless of its weight."""

# Any two groups that each have more than half of the total weight have a voter in common (Gifford 1979).
MAJORITIES: dict[str, Rule] = {**UNWEIGHTED, "weighted": absolute_majority}
PREFERENTIAL: dict[str, Rule] = {
    "plurality": plurality,
    "borda": borda,
    "copeland": copeland,
    "irv": instant_runoff,
    "schulze": schulze,
    "kemeny": kemeny,
    "approval": approval,
}
RULES = MAJORITIES | PREFERENTIAL

RULE_SUMMARIES = {
    "simple": "more than half of the votes cast",
    "absolute": "more than half of all voters",
    "two-thirds": "two thirds of the votes cast",
    "unanimous": "all voters",
    "weighted": "more than half of the total weight",
    "plurality": "most first places",
    "borda": "a point per rival ranked lower",
    "copeland": "most pairwise wins",
    "irv": "instant run-off",
    "schulze": "strongest paths of wins",
    "kemeny": "top of the best-fitting order",
    "approval": "a point for the upper half",
}
"""A short description of each rule, for the main view."""


def comparable_rules(rule: str, candidates: int) -> list[str]:
    """Return the rules of the same type as `rule` (majority or preferential) that allow this many `candidates`."""
    rules = MAJORITIES if rule in MAJORITIES else PREFERENTIAL
    return [name for name in rules if name != "kemeny" or candidates <= KEMENY_MAX_CANDIDATES]


def _worst_margins(profile: Profile) -> list[int]:
    """Return each candidate's smallest margin against a rival."""
    return [min(row[:index] + row[index + 1 :]) for index, row in enumerate(profile.margins)]


def _elect_highest(profile: Profile, scores: Sequence[Score], margin: Score) -> RuleResult:
    top = max(scores)
    winner = profile.candidates[scores.index(top)] if profile.total else None
    return RuleResult(winner, tuple(scores), scores.count(top) > 1, margin)


def _count_by_points(profile: Profile, points: Sequence[Score], max_points_per_vote: int) -> RuleResult:
    second, first = sorted(points)[-2:]
    return _elect_highest(profile, points, Fraction(first - second, 2 * max_points_per_vote))


def _count_by_pairs(profile: Profile, scores: Sequence[Score]) -> RuleResult:
    """Return the count of a rule that always elects the Condorcet winner, whose smallest margin bounds the lead."""
    return _elect_highest(profile, scores, Fraction(max(0, *_worst_margins(profile)), 2))


def _count_majority(profile: Profile, needed: int) -> RuleResult:
    votes = profile.first_places(profile.candidates)
    default = STATUS_QUO if STATUS_QUO in votes else None
    winner = next((name for name in votes if votes[name] >= needed), default)
    scores = tuple(votes.values())
    is_tied = winner is not None and votes[winner] == max(scores) > 0 and scores.count(votes[winner]) > 1
    return RuleResult(winner, scores, is_tied, needed=needed)
