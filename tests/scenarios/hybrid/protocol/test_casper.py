"""The rules of Casper FFG, on votes alone."""

from itertools import combinations, permutations

import pytest

from scenarios.hybrid.protocol.casper import FinalityTally, Vote, slashable_validators, slashing_offence


def vote(source: str, target: str, signer: int = 0) -> Vote:
    """Return a vote. A checkpoint's name is its path from genesis: `ab` is a child of `a`."""
    return Vote(signer, len(target), target.encode(), len(source), source.encode())


@pytest.mark.parametrize(
    ("one", "other", "words"),
    [
        (("", "a"), ("", "b"), "cast a double vote at height 1"),
        (("", "aa"), ("a", "aa"), "cast a double vote at height 2"),
        (("", "bbb"), ("a", "aa"), "cast a surround vote, 0→3 around 1→2"),
        (("", "a"), ("", "a"), ""),
        (("", "a"), ("", "bb"), ""),
        (("", "aa"), ("b", "bbb"), ""),
    ],
)
def test_the_two_slashing_conditions(one: tuple[str, str], other: tuple[str, str], words: str) -> None:
    for votes in permutations([vote(*one), vote(*other)]):
        assert slashable_validators(votes) == ({0: words} if words else {})
    assert not slashable_validators([vote(*one), vote(*other, signer=1)])


@pytest.mark.parametrize(("voters", "holds"), [((0, 1), True), ((1, 2, 3), False), ((0,), False)])
def test_a_supermajority_counts_stake_and_not_validators(voters: tuple[int, ...], holds: bool) -> None:
    tally = FinalityTally()
    for voter in voters:
        tally.add(vote("", "a", voter), {0: 3, 1: 1, 2: 1, 3: 1})
    assert bool(list(tally.justify_targets(lambda link: True))) == holds


def test_a_link_waits_for_its_source_and_for_its_blocks() -> None:
    tally = FinalityTally()
    tally.add(vote("a", "aaa"), {0: 1})
    assert not list(tally.justify_targets(lambda link: True))
    tally.add(vote("", "a"), {0: 1})
    assert not list(tally.justify_targets(lambda link: False))
    assert [
        (justified.target, justified.finalizes_source) for justified in tally.justify_targets(lambda link: True)
    ] == [
        (b"a", True),
        (b"aaa", False),
    ]


def test_conflicting_finalization_requires_a_slashable_pair_of_votes() -> None:
    """Theorem 1, for all sets of four links on two branches of four epochs."""
    votes = [vote(way * low, way * high) for way in "ab" for low, high in combinations(range(5), 2)]
    conflicts = 0
    for cast in combinations(votes, 4):
        tally = FinalityTally()
        for cast_vote in cast:
            tally.add(cast_vote, {0: 1})
        if {b"a", b"b"} <= {
            link.source[:1] for link in tally.justify_targets(lambda link: True) if link.finalizes_source
        }:
            conflicts += 1
            assert any(slashing_offence(cast_vote.link, other.link) for cast_vote, other in combinations(cast, 2))
    assert conflicts == 9
