"""Resolving selectors: names, roles, globs, and samples drawn from the seed."""

from random import Random

import pytest

from engine.base.commands.grammar import parse_selector
from engine.base.commands.selection import AgentDirectory, resolve_selector, resolve_sides, suggest
from engine.base.commands.values import Selector, SelectorTerm
from engine.base.errors import CommandError

NAMES = {"miner-1": 0, "miner-2": 1, "miner-3": 2, "client-1": 3, "client-2": 5, "user": 6}
ROLES = {
    "miner-1": "miner",
    "miner-2": "miner",
    "miner-3": "miner",
    "client-1": "user",
    "client-2": "user",
    "user": "admin",
}


def chosen(text: str, seed: int = 1) -> list[int]:
    return resolve_selector(parse_selector(text), AgentDirectory(NAMES, ROLES), Random(seed))


@pytest.mark.parametrize(
    ("text", "ids"),
    [
        ("miner-2", [1]),
        ("client-2,miner-1", [0, 5]),
        ("miner", [0, 1, 2]),
        ("*", [0, 1, 2, 3, 5, 6]),
        ("*-1", [0, 3]),
        ("miner-?", [0, 1, 2]),
        ("miner-[23]", [1, 2]),
        ("miner-1,miner,miner-*", [0, 1, 2]),
        ("100%", [0, 1, 2, 3, 5, 6]),
        ("3 of miner", [0, 1, 2]),
        ("0%", []),
        ('"miner-2"', [1]),
    ],
)
def test_names_roles_and_globs_give_ascending_unique_ids(text: str, ids: list[int]) -> None:
    assert chosen(text) == ids


def test_an_agent_name_takes_precedence_over_a_role_of_the_same_name() -> None:
    assert chosen("user") == [6]


def test_globs_are_case_sensitive() -> None:
    with pytest.raises(CommandError):
        chosen("MINER-*")


def test_a_count_and_a_share_draw_from_the_matching_agents() -> None:
    for seed in range(20):
        assert len(chosen("2", seed)) == 2
        assert len(chosen("2 of miner", seed)) == 2
        assert set(chosen("2 of miner", seed)) < {0, 1, 2}
        assert set(chosen("50% of client-*", seed)) < {3, 5}


def test_the_draw_is_determined_by_the_random_stream() -> None:
    draws = [chosen("3", seed) for seed in range(30)]
    assert draws == [chosen("3", seed) for seed in range(30)]
    assert len({tuple(draw) for draw in draws}) > 5


@pytest.mark.parametrize(
    ("share", "drawn"),
    [("25%", 2), ("24.9999%", 1), ("8.3333%", 1), ("0.0001%", 1), ("41.6666%", 2), ("41.6667%", 3)],
)
def test_a_share_rounds_half_up_but_never_to_zero(share: str, drawn: int) -> None:
    assert len(chosen(share)) == drawn  # of six


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("miner-11", "no agent or role matches 'miner-11'; did you mean 'miner-1'?"),
        ("minr", "no agent or role matches 'minr'; did you mean 'miner'?"),
        (
            "zzz",
            "no agent or role matches 'zzz'; the agents are miner-1 to miner-3, client-1 to client-2, user, "
            "the roles are miner, user, admin",
        ),
        (
            "2 of x-*",
            "no agent or role matches 'x-*'; the agents are miner-1 to miner-3, client-1 to client-2, user, "
            "the roles are miner, user, admin",
        ),
        ("7", "7 agents were asked for, but there are only 6"),
        ("4 of miner", "4 agents were asked for, but there are only 3 that match 'miner'"),
    ],
)
def test_too_few_matches_give_an_error(text: str, message: str) -> None:
    with pytest.raises(CommandError) as caught:
        chosen(text)
    assert str(caught.value) == message


def test_without_agents_every_selector_is_an_error() -> None:
    with pytest.raises(CommandError, match="there are no agents"):
        resolve_selector(Selector((SelectorTerm(),)), AgentDirectory({}, {}), Random(1))


# --- sides of a partition -------------------------------------------------------------------------


def sides(text: str, count: int = 10, seed: int = 1) -> list[list[int]]:
    """The sides of a partition of agents a-0, a-1, …, the last two of them clients."""
    names = {f"a-{number}": number for number in range(count)}
    roles = {name: "client" if number >= count - 2 else "agent" for name, number in names.items()}
    written = [parse_selector(side) for side in text.split("|")]
    return resolve_sides(written, AgentDirectory(names, roles), Random(seed))


@pytest.mark.parametrize(
    ("text", "count", "sizes"),
    [
        ("50% | 50%", 10, [5, 5]),
        ("50% | 50%", 7, [4, 3]),  # 3.5 is 4, and 3 are left
        ("5 | 5", 10, [5, 5]),
        ("5 | *", 10, [5, 5]),
        ("* | 30%", 10, [7, 3]),
        ("60% | 60%", 10, [6, 4]),
        ("33.3% | 33.3% | 33.3%", 10, [3, 3, 3]),
        ("33.3% | 33.3% | *", 10, [3, 3, 4]),
        ("10% | 2 | * | 20%", 10, [1, 2, 5, 2]),
        ("100% of client | *", 10, [2, 8]),
        ("client | 50%", 10, [2, 5]),
        ("50% of agent | 50% of agent", 10, [4, 4]),
        ("2 of agent,client | *", 10, [4, 6]),
        ("a-0,* | a-1", 10, [9, 1]),
    ],
)
def test_sides_draw_from_unassigned_agents(text: str, count: int, sizes: list[int]) -> None:
    for seed in range(20):
        found = sides(text, count, seed)
        assert [len(side) for side in found] == sizes
        everybody = [agent for side in found for agent in side]
        assert len(set(everybody)) == len(everybody)


def test_a_named_agent_stays_on_its_side_regardless_of_other_draws() -> None:
    for seed in range(50):
        drawn, named = sides("50% | a-3", 10, seed)
        assert named == [3]
        assert 3 not in drawn
        assert len(drawn) == 5


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a-1,a-2 | a-2", "a-2 is on two sides of the partition; each agent can be on only one"),
        ("client | a-9", "a-9 is on two sides of the partition; each agent can be on only one"),
        ("* | *", "two sides of the partition are '*'; only one can be the rest"),
        ("100% | *", "no agent is left for the side * of the partition; each needs an agent"),
        ("100% | 50%", "no agent is left for the side 50% of the partition; each needs an agent"),
        ("0% | *", "a side of the partition is empty; each needs an agent"),
        ("0% | 0%", "a side of the partition is empty; each needs an agent"),
        ("6 | 5", "5 agents were asked for, but there are only 4 left"),
        ("11 | 1", "11 agents were asked for, but there are only 10"),
        ("client | 1 of client", "1 agents were asked for, but there are only 0 left that match 'client'"),
        ("9 | 1 | 1", "1 agents were asked for, but there are only 0 left"),
        ("60% | 40% | 10%", "no agent is left for the side 10% of the partition; each needs an agent"),
        (" | ".join(["1"] * 11), "11 sides are too many for 10 agents; each side needs an agent"),
    ],
)
def test_impossible_sides_give_an_error(text: str, message: str) -> None:
    with pytest.raises(CommandError) as caught:
        sides(text)
    assert str(caught.value) == message


def test_a_name_without_its_leading_zero_suggests_the_padded_name() -> None:
    assert suggest("a-1", ["a-01", "a-11", "a-31"]) == "; did you mean 'a-01'?"
