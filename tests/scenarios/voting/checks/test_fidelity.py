"""Published results on voting: the winner under each rule, and the probabilities of a paradox and of a quorum."""

from itertools import combinations, islice
from typing import Any

import pytest

from engine.base.streams import Stream
from scenarios.launch import launch
from scenarios.voting.protocol.choice.cultures import impartial
from scenarios.voting.protocol.choice.profiles import Profile
from scenarios.voting.protocol.choice.rules import condorcet_winner
from scenarios.voting.queries import current_tally
from tests.scenarios.voting.support import run_election
from tests.support.fidelity import Row, agree, mean, rounding

pytestmark = pytest.mark.fidelity
TENNESSEE = "M>N>C>K:42; N>C>K>M:26; C>K>N>M:15; K>C>N>M:17"


def sampled(metric: str, trials: int, **params: Any) -> list[Any]:
    samples = []
    for seed in range(trials):
        sim = launch("voting", params, seed)
        sim.finish()
        samples.append(getattr(sim.scenario, metric)(sim))
    return samples


def test_the_capital_of_tennessee_depends_on_the_rule(request: pytest.FixtureRequest) -> None:
    rows = [
        mean(
            f"{rule} elects {city}",
            [winner == city for winner in sampled("winner", 3, profile=TENNESSEE, rule=rule)],
            1,
        )
        for rule, city in (("plurality", "M"), ("borda", "N"), ("copeland", "N"), ("irv", "K"))
    ]
    sim = run_election(profile=TENNESSEE, rule="borda")
    rows.append(Row("N is the Condorcet winner", 1, float(sim.metrics()["condorcet_winner"] == "N"), 0, 1))
    for city, expected, points in zip("CKMN", (173, 107, 126, 194), current_tally(sim).result.scores, strict=True):
        rows.append(Row(f"Borda points of {city}", expected, float(points), 0, 1))
    agree(request, "the capital of Tennessee", rows, source="Borda 1781; Condorcet 1785")


def test_three_voters_have_no_condorcet_winner_once_in_eighteen(request: pytest.FixtureRequest) -> None:
    row = mean("no Condorcet winner", sampled("paradox", 6_000, voters=3, candidates=3), 1 / 18)
    agree(request, "impartial, 3 candidates, 3 voters", [row], source="Guilbaud 1952")


def test_many_voters_approach_guilbauds_limit(request: pytest.FixtureRequest) -> None:
    voters = ((ranking, 1) for ranking in impartial("ABC", Stream(1, "electorate")))
    samples = [condorcet_winner(Profile("ABC", islice(voters, 201))) is None for _ in range(5_000)]
    row = mean("no Condorcet winner", samples, ".0877")
    agree(request, "impartial, 3 candidates, 201 voters, without messages", [row], source="Guilbaud 1952")


def test_a_single_peaked_electorate_always_has_a_condorcet_winner(request: pytest.FixtureRequest) -> None:
    row = mean("no Condorcet winner", sampled("paradox", 200, voters=7, candidates=6, culture="single-peaked"), 0)
    agree(request, "single-peaked, 6 candidates, 7 voters", [row], source="Black 1948")


def test_a_majority_of_five_is_more_available_than_one_voter(request: pytest.FixtureRequest) -> None:
    exact = 0.0
    for down in [down for size in range(6) for down in combinations(range(1, 6), size)]:
        sim = run_election("\n".join(f"at 0s crash v-{voter}" for voter in down), voters=5, rule="simple")
        exact += sim.metrics()["quorum_reached"] * 0.1 ** len(down) * 0.9 ** (5 - len(down))
    rows = [
        Row("quorum reached, over all sets of crashes", 0.99144, exact, rounding(".99144"), 32),
        mean("quorum reached", sampled("quorum_reached", 3_000, voters=5, rule="simple", availability=0.9), ".99144"),
    ]
    agree(request, "majority of 5, availability .9", rows, source="Gifford 1979")
