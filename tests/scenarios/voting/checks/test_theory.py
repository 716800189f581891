"""Checks the probabilities of a paradox and of a quorum against enumeration and published values."""

from itertools import permutations, product

import pytest

from scenarios.voting.checks.theory import GUILBAUD_LIMIT, MAX_EXACT_VOTERS, paradox_probability, quorum_availability
from scenarios.voting.protocol.choice import rules
from scenarios.voting.protocol.choice.profiles import Profile, strict_ranking


@pytest.mark.parametrize("voters", [2, 3, 4])
def test_the_chance_of_the_paradox_is_its_share_of_all_profiles(voters: int) -> None:
    every = product([(strict_ranking(order), 1) for order in permutations("ABC")], repeat=voters)
    without = sum(rules.condorcet_winner(Profile("ABC", votes)) is None for votes in every)
    assert paradox_probability(voters) == without / 6**voters


@pytest.mark.integration
def test_the_formulas_give_the_published_values() -> None:
    assert paradox_probability(MAX_EXACT_VOTERS) == pytest.approx(GUILBAUD_LIMIT, abs=0.001)
    assert quorum_availability(5, 3, 0.9) == pytest.approx(0.99144)
