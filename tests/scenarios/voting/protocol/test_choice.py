"""Checks the voting rules against brute-force versions of their definitions, and against known theorems."""

from collections import Counter
from itertools import combinations, islice, pairwise, permutations

import pytest

from engine.base.streams import Stream
from scenarios.voting.protocol.choice import cultures, rules
from scenarios.voting.protocol.choice.delegation import resolve_delegations
from scenarios.voting.protocol.choice.profiles import ranked_names, strict_ranking
from tests.scenarios.voting.support import profile, random_profiles


def test_kemeny_elects_the_top_of_the_best_order() -> None:
    for election in random_profiles(80):
        fit = {
            order: sum(election.support[a][b] for a, b in combinations(order, 2)) for order in permutations(range(4))
        }
        assert rules.kemeny(election).winner == "ABCD"[max(fit, key=fit.__getitem__)[0]]


def test_schulze_elects_the_candidate_that_no_path_beats() -> None:
    for election in random_profiles(80):
        best = Counter[tuple[int, int]]()
        for path in [path for length in (2, 3, 4) for path in permutations(range(4), length)]:
            best[path[0], path[-1]] = max(
                best[path[0], path[-1]], min(election.margins[a][b] for a, b in pairwise(path))
            )
        unbeaten = next(a for a in range(4) if all(best[a, b] >= best[b, a] for b in range(4)))
        assert rules.schulze(election).winner == "ABCD"[unbeaten]


@pytest.mark.parametrize(
    ("rule", "votes", "scores", "winner"),
    [
        ("plurality", "A=B>C; B; abstain", (0.5, 1.5, 0), "B"),
        ("plurality", "C; B", (0, 1, 1), "B"),
        ("plurality", "abstain", (0, 0, 0), None),
        ("borda", "A=B>C; C", (2, 2, 2), "A"),
        ("copeland", "C>B>A; B>C>A", (0, 1.5, 1.5), "B"),
        ("irv", "A:3; B>C:2; C>B:2", (3, 4, 0), "B"),
        ("irv", "A:4; B:3; C:2", (4, 3, 0), "A"),
        ("approval", "A>B>C; C>A=B; B=C>A", (1, 2, 2), "B"),
        ("simple", "A:2; B; C", (2, 1, 1), None),
    ],
)
def test_ties_and_short_ballots_count_as_stated(rule: str, votes: str, scores: object, winner: str | None) -> None:
    count = rules.RULES[rule](profile(votes))
    assert (count.scores, count.winner) == (scores, winner)


@pytest.mark.integration
def test_mallows_halves_the_chance_of_a_ranking_with_each_swapped_pair() -> None:
    drawn = Counter(islice(cultures.mallows("ABC", Stream(1, ""), 0.5), 10_500))
    for order in permutations("ABC"):
        expected = 4_000 / 2 ** sum(a > b for a, b in combinations(order, 2))
        assert abs(drawn[strict_ranking(order)] - expected) < 4 * expected**0.5


def test_single_peaked_rankings_grow_outwards_from_their_peak() -> None:
    drawn = {"".join(ranked_names(ranking)) for ranking in islice(cultures.single_peaked("ABCD", Stream(1, "")), 200)}
    assert drawn == {"ABCD", "BACD", "BCAD", "BCDA", "CBAD", "CBDA", "CDBA", "DCBA"}


def test_the_spatial_culture_has_at_most_eighteen_orders_of_four_candidates() -> None:
    assert 7 < len(set(islice(cultures.spatial("ABCD", Stream(1, "")), 2_000))) <= 18


def test_delegations_end_at_a_voter_in_a_cycle_or_nowhere() -> None:
    assert resolve_delegations({1: 2, 2: 3, 3: 3, 4: 5, 5: 6, 6: 5, 7: 99, 8: 6}) == ({1: 3, 2: 3, 3: 3}, [[5, 6]])
