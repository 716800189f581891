"""Vote tables, claims and quorum helpers."""

import pickle

from engine.protocols.quorums import MAX_VOTES_PER_VOTER, Claims, Votes, highest_reached_by_quorum, value_with_quorum

YES, NO = b"yes", b"no"


def test_each_voter_counts_once_per_digest() -> None:
    votes = Votes()
    assert [votes.add(1, YES, voter) for voter in (0, 2, 2, 130)] == [True, True, False, True]
    assert (votes.count(1, YES), votes.count(1, NO), votes.count(2, YES)) == (3, 0, 0)


def test_a_voter_that_votes_for_every_digest_uses_bounded_memory() -> None:
    votes = Votes()
    kept = [votes.add(1, bytes([what]), 0) for what in range(9)]
    assert kept.count(True) == MAX_VOTES_PER_VOTER
    assert votes.add(2, YES, 0), "another round"
    assert votes.add(1, YES, 1), "another voter"


def test_votes_of_past_rounds_are_discarded() -> None:
    votes = Votes()
    for round in (1, 2, 3):
        votes.add(round, YES, 0)
    kept = votes.since(2)
    assert [round for round, _ in kept] == [2, 3]
    assert pickle.loads(pickle.dumps(kept)).count(3, YES) == 1


def test_the_first_claim_for_a_number_counts() -> None:
    claims: Claims[bytes] = Claims()
    for member, said in ((2, YES), (0, YES), (1, NO), (1, YES)):
        claims.add(10, member, said)
    assert claims.who(10, YES) == [0, 2]
    assert claims.who(11, YES) == []
    assert not claims.after(10)


def test_a_members_lowest_claim_is_dropped_at_the_limit() -> None:
    claims: Claims[bytes] = Claims()
    claims.add(1, 0, YES)
    for number in range(1, 9):
        claims.add(number, 1, YES)
        claims.keep(3, 1)
    assert list(claims) == [1, 6, 7, 8]
    assert claims.who(1, YES) == [0]


def test_quorum_helpers_return_the_agreed_value_and_the_highest_reached_number() -> None:
    assert value_with_quorum(["a", "b", "a"], 2) == "a"
    assert value_with_quorum(["a", "b"], 2) is None
    assert highest_reached_by_quorum([7, 2, 5], 2) == 5
    assert highest_reached_by_quorum([7], 2) == 0
