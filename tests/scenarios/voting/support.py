"""Helpers for the tests of the `voting` scenario."""

from collections.abc import Iterator
from itertools import islice
from typing import Any

from engine.base.streams import Stream
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.voting.protocol.ballots import parse_ballots
from scenarios.voting.protocol.choice import cultures
from scenarios.voting.protocol.choice.profiles import Profile


def run_election(script: str = "", **params: Any) -> Simulation:
    sim = launch("voting", params, 1, script)
    sim.finish()
    assert not sim.failures
    return sim


def profile(text: str, candidates: str = "ABC") -> Profile:
    return Profile(candidates, parse_ballots(text).votes)


def random_profiles(count: int, candidates: str = "ABCD") -> Iterator[Profile]:
    rng = Stream(1, "profiles")
    for _ in range(count):
        rankings = islice(cultures.impartial(candidates, rng), rng.between(2, 9))
        yield Profile(candidates, [(ranking, rng.between(1, 3)) for ranking in rankings])
