"""Checks the voting rules against brute-force versions of their definitions, and against known theorems."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import combinations, islice, pairwise, permutations, product

import pytest

from engine.base.streams import Stream
from scenarios.voting.checks.manipulation import find_manipulation, is_manipulable
from scenarios.voting.checks.theory import GUILBAUD_LIMIT, MAX_EXACT_VOTERS, paradox_probability, quorum_availability
from scenarios.voting.protocol.ballots import parse_ballots
from scenarios.voting.protocol.choice import cultures, rules
from scenarios.voting.protocol.choice.delegation import resolve_delegations
from scenarios.voting.protocol.choice.profiles import Profile, prefers, ranked_names, strict_ranking


def profile(text: str, candidates: str = "ABC") -> Profile:
    return Profile(candidates, parse_ballots(text).votes)


def random_profiles(count: int, candidates: str = "ABCD") -> Iterator[Profile]:
    rng = Stream(1, "profiles")
    for _ in range(count):
        rankings = islice(cultures.impartial(candidates, rng), rng.between(2, 9))
        yield Profile(candidates, [(ranking, rng.between(1, 3)) for ranking in rankings])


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
@pytest.mark.parametrize("name", rules.PREFERENTIAL)
def test_the_search_for_a_manipulation_misses_none(name: str) -> None:
    rule = rules.RULES[name]
    answers = set()
    ballots = [*map(strict_ranking, permutations("ABCD"))]
    if name == "approval":
        ballots = [(some,) for size in range(1, 5) for some in combinations("ABCD", size)]
    for election in random_profiles(25):
        voters = list(election.votes.items())
        winner = str(rule(election).winner)
        gains = any(
            prefers(sincere, str(rule(Profile("ABCD", [*voters, (sincere, -weight), (ballot, weight)])).winner), winner)
            for (sincere, weight), ballot in product(voters, ballots)
        )
        assert is_manipulable(rule, election, voters) == gains
        answers.add(gains)
    assert answers == {True, False}


def test_with_many_candidates_a_coalition_still_compromises() -> None:
    votes = profile("A:4; B:3; C>B:2", "ABCDEF")
    plan = find_manipulation(rules.plurality, votes, parse_ballots("C>B:2").votes)
    assert plan is not None and ranked_names(plan.ballot)[::5] == ["B", "A"]
    assert is_manipulable(rules.plurality, votes, votes.votes.items()) is None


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


@pytest.mark.parametrize("voters", [2, 3, 4])
def test_the_chance_of_the_paradox_is_its_share_of_all_profiles(voters: int) -> None:
    every = product([(strict_ranking(order), 1) for order in permutations("ABC")], repeat=voters)
    without = sum(rules.condorcet_winner(Profile("ABC", votes)) is None for votes in every)
    assert paradox_probability(voters) == without / 6**voters


@pytest.mark.integration
def test_the_formulas_give_the_published_values() -> None:
    assert paradox_probability(MAX_EXACT_VOTERS) == pytest.approx(GUILBAUD_LIMIT, abs=0.001)
    assert quorum_availability(5, 3, 0.9) == pytest.approx(0.99144)


def test_delegations_end_at_a_voter_in_a_cycle_or_nowhere() -> None:
    assert resolve_delegations({1: 2, 2: 3, 3: 3, 4: 5, 5: 6, 6: 5, 7: 99, 8: 6}) == ({1: 3, 2: 3, 3: 3}, [[5, 6]])
