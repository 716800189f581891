"""The quorums of a configuration, and the steps of a membership change (§6, thesis chapter 4)."""

import pytest

from scenarios.raft.protocol.membership import Membership
from tests.scenarios.raft.support import (
    VOTERS,
)


def steps_to(target: tuple, *, joint: bool = False, behind: tuple = (), stalled: tuple = ()) -> list[str]:
    """Return the configurations through which server 0 leads the voters 0, 1 and 2 towards `target`."""
    members, steps = Membership(VOTERS), []
    caught_up = set(target).difference(behind, stalled)
    while (step := members.next_step(target, leader=0, joint=joint, caught_up=caught_up, stalled=stalled)) != members:
        assert not members.is_final(target) and step.target_voters == target
        steps.append(step.describe(str))
        members = step
    return steps


def test_voters_are_added_and_then_removed_one_at_a_time_with_the_leader_last() -> None:
    assert steps_to((2, 3, 4)) == [
        "0, 1, 2; learners 3, 4; 0, 1 leaving",
        "0, 1, 2, 3; learner 4; 0, 1 leaving",
        "0, 1, 2, 3, 4; 0, 1 leaving",
        "0, 2, 3, 4; 0 leaving",
        "2, 3, 4",
    ]


def test_joint_consensus_changes_all_voters_at_once() -> None:
    assert steps_to((2, 3, 4), joint=True)[1:] == ["(0, 1, 2) and (2, 3, 4)", "2, 3, 4"]


def test_joint_consensus_ends_before_the_next_change_starts() -> None:
    step = Membership(VOTERS, old=(0, 3)).next_step((0, 1), leader=0, joint=True, caught_up=(), stalled=())
    assert step == Membership(VOTERS, leaving=(2,), removed=(3,))


def test_joint_consensus_waits_for_every_learner() -> None:
    assert steps_to((2, 3, 4), joint=True, behind=(4,)) == ["0, 1, 2; learners 3, 4; 0, 1 leaving"]


@pytest.mark.parametrize(
    ("target", "step"),
    [
        ((0, 3, 4), "(0, 1, 2) and (0, 4); learner 3"),
        ((3, 4), "(0, 1, 2) and (0, 1, 2, 4); learner 3; 0, 1, 2 leaving"),
    ],
)
def test_removals_proceed_without_stalled_learners_only_if_these_are_a_minority(target: tuple, step: str) -> None:
    assert steps_to(target, joint=True, stalled=(3,))[1] == step


def test_a_cancelled_change_needs_a_step_that_clears_it() -> None:
    configurations = Membership(VOTERS), Membership(VOTERS, learners=(3,)), Membership(VOTERS, leaving=(2,))
    assert [members.is_final(VOTERS) for members in configurations] == [True, False, False]


@pytest.mark.parametrize(("servers", "is_quorum"), [((0, 1), False), ((3, 4), False), ((1, 2, 3), True)])
def test_a_joint_quorum_needs_a_majority_of_both_sets(servers: tuple, is_quorum: bool) -> None:
    members = Membership((2, 3, 4), old=VOTERS)
    assert all(map(members.has_vote, servers))
    assert members.is_quorum(servers) == is_quorum
    assert members.quorum_value(dict.fromkeys(servers, 7)) == (7 if is_quorum else 0)


def test_an_empty_configuration_has_no_quorum() -> None:
    assert not Membership().is_quorum(VOTERS) and Membership().quorum_value({0: 7}) == 0


def test_a_step_lists_the_servers_in_ascending_order() -> None:
    assert steps_to((2, 9, 16), joint=True) == [
        "0, 1, 2; learners 9, 16; 0, 1 leaving",
        "(0, 1, 2) and (2, 9, 16)",
        "2, 9, 16",
    ]


def test_the_leader_is_removed_last_whatever_its_id() -> None:
    assert Membership(VOTERS).next_step((0,), leader=1, joint=False, caught_up=(), stalled=()).voters == (0, 1)
    assert Membership(VOTERS).next_step((0,), leader=2, joint=False, caught_up=(), stalled=()).voters == (0, 2)
