"""Strategic voting: obtaining a preferred winner by casting an insincere ballot.

With three or more candidates, every non-dictatorial rule that can elect each of them is manipulable in some profile
(Gibbard 1973; Satterthwaite 1975).
"""

from collections.abc import Iterator, Sequence
from itertools import combinations, permutations

from msgspec import Struct

from scenarios.voting.protocol.choice.profiles import Profile, Ranking, Votes, prefers, strict_ranking
from scenarios.voting.protocol.choice.rules import Rule, approval

MAX_EXHAUSTIVE_CANDIDATES = 5
"""Up to this many candidates, every ballot is tried: every order, or under approval voting every subset."""


class Manipulation(Struct, frozen=True):
    """A `ballot` that elects `challenger` if all voters who prefer it to the sincere `winner` cast that ballot."""

    winner: str
    challenger: str
    ballot: Ranking


def is_manipulable(rule: Rule, profile: Profile, voters: Votes) -> bool | None:
    """Return whether any one of `voters` can alone replace the winner of `profile` with a candidate that it prefers.

    Return None if there are too many ballots to try.
    """
    if len(profile.candidates) > MAX_EXHAUSTIVE_CANDIDATES:
        return None
    sincere = rule(profile)
    ballots = list(_all_ballots(rule, profile.candidates))
    for ranking, weight in dict.fromkeys(voters):
        better = [name for name in profile.candidates if sincere.winner and prefers(ranking, name, sincere.winner)]
        if better and weight >= sincere.margin:
            others = profile.with_votes_added([(ranking, -weight)])
            if any(rule(others.with_votes_added([(ballot, weight)])).winner in better for ballot in ballots):
                return True
    return False


def find_manipulation(rule: Rule, profile: Profile, voters: Sequence[tuple[Ranking, int]]) -> Manipulation | None:
    """Return a ballot with which a coalition of `voters` gains while all others vote sincerely, or None.

    The challenger with the largest coalition is tried first.
    """
    count = rule(profile)
    winner = count.winner
    if winner is None:
        return None
    score = dict(zip(profile.candidates, count.scores, strict=True))
    coalitions = {
        challenger: Profile(profile.candidates, [vote for vote in voters if prefers(vote[0], challenger, winner)])
        for challenger in profile.candidates
    }
    for challenger, coalition in sorted(coalitions.items(), key=lambda item: -item[1].total):
        if not coalition.total or coalition.total < count.margin:
            break
        others = profile.with_votes_added([(ranking, -weight) for ranking, weight in coalition.votes.items()])
        # Compromise and bury: the challenger first, the winner last, and weak rivals before strong ones.
        rivals = sorted([name for name in score if name not in (challenger, winner)], key=score.__getitem__)
        for ballot in _all_ballots(rule, [challenger, *rivals, winner]):
            if rule(others.with_votes_added([(ballot, coalition.total)])).winner == challenger:
                return Manipulation(winner, challenger, ballot)
            if len(score) > MAX_EXHAUSTIVE_CANDIDATES:
                break
    return None


def _all_ballots(rule: Rule, order: Sequence[str]) -> Iterator[Ranking]:
    """Yield every possible ballot, starting with `order`, or under approval voting with its first candidate alone."""
    if rule is approval:
        return ((approved,) for size in range(1, len(order)) for approved in combinations(order, size))
    return map(strict_ranking, permutations(order))
