"""Checks the search for a manipulation against brute force."""

from itertools import combinations, permutations, product

import pytest

from scenarios.voting.checks.manipulation import find_manipulation, is_manipulable
from scenarios.voting.protocol.ballots import parse_ballots
from scenarios.voting.protocol.choice import rules
from scenarios.voting.protocol.choice.profiles import Profile, prefers, ranked_names, strict_ranking
from tests.scenarios.voting.support import profile, random_profiles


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
