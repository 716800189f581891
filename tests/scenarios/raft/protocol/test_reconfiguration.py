"""The rules of a server for joining, catching up and removal (§6, thesis chapter 4)."""

from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.protocols.log import Entry
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answer, Redirect
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.reconfiguration import MAX_CATCH_UP_ROUNDS, REJOIN_TIMEOUTS, start_change
from tests.scenarios.raft.support import (
    TIMEOUT,
    VOTERS,
    acknowledge,
    append,
    new_follower,
    new_leader,
    time_out,
    wait,
    win_election,
    write,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    sent_during,
    types_of,
)

WITHOUT_0 = Membership((1, 2), removed=(0,))


def test_a_configuration_applies_once_appended_and_ends_when_overwritten() -> None:
    server = new_follower()
    append(server, Membership((0, 1)))
    assert len(time_out(server)) == 1
    receive(server, 2, m.AppendEntries(3, 0, 0, (Entry(3),), 0, 0))
    assert len(time_out(server)) == 2


def test_a_server_without_a_configuration_keeps_asking_to_join() -> None:
    server = new_follower(())
    append(server)
    assert time_out(server) == [m.AddServer(0)] and "election" in server.ctx.timers
    assert time_out(new_follower((), servers=1)) == []


def test_a_learner_never_campaigns_and_asks_to_join_again_after_a_long_silence() -> None:
    server = new_follower((1, 2))
    wait(server, 100)
    append(server, Membership((1, 2), learners=(0,)))
    assert [time_out(server) for _ in range(REJOIN_TIMEOUTS + 1)] == [[]] * REJOIN_TIMEOUTS + [[m.AddServer(0)]]


def test_a_follower_forwards_a_request_to_join_if_it_knows_the_leader() -> None:
    server = new_follower()
    assert receive(server, 3, m.AddServer(3)) == []
    append(server)
    assert sent_during(server, server.on_message, 3, m.AddServer(3)) == [(1, m.AddServer(3))]


def test_a_change_waits_for_the_no_op_and_for_the_previous_change() -> None:
    leader = new_follower()
    win_election(leader)
    for learner in (3, 4):
        receive(leader, learner, m.AddServer(learner))
        assert learner not in leader.members.learners
        acknowledge(leader, 1)
        expire(leader, "heartbeat")
        assert learner in leader.members.learners


def test_a_new_leader_continues_a_removal_and_a_late_request_to_join_does_not_undo_it() -> None:
    leader = new_follower()
    append(leader, Membership(VOTERS, leaving=(2,)))
    win_election(leader)
    receive(leader, 2, m.AddServer(2))
    acknowledge(leader, 1)
    expire(leader, "heartbeat")
    assert leader.members.voters == (0, 1)


def test_a_removed_server_gets_heartbeats_until_it_is_told_of_the_commit() -> None:
    leader = new_leader()
    write(leader, 1)
    start_change(leader, (0, 1))
    assert types_of(acknowledge(leader, 1, index=2)) == [Answer]
    assert [sent.commit for sent in acknowledge(leader, 1)] == [3, 3]
    assert [to for to, _ in sent_during(leader, expire, leader, "heartbeat")] == [1]


def test_a_leader_sends_no_entries_after_its_removal_commits() -> None:
    leader = new_leader((0, 1), pipeline=1)
    start_change(leader, (1,))
    write(leader, 1)
    assert types_of(acknowledge(leader, 1, index=2)) == [m.Heartbeat]


def test_a_removed_leader_stays_until_its_log_has_the_latest_target() -> None:
    leader = new_leader()
    start_change(leader, (1, 2))
    receive(leader, 3, m.AddServer(3))
    acknowledge(leader, 1, 2)
    assert leader.raft_state == "leader"
    expire(leader, "heartbeat")
    acknowledge(leader, 1, 2)
    assert (leader.raft_state, leader.members.learners) == ("follower", (3,))


@pytest.mark.parametrize("message", [m.AddServer(2), m.RequestVote(5, 0, 0)])
def test_a_removed_server_is_notified_once_its_removal_commits(message: Any) -> None:
    server = new_follower()
    append(server, None, Membership((0, 1), removed=(2,)))
    assert receive(server, 2, message) == []
    append(server, commit=2)
    assert receive(server, 2, message) == [m.Removed(1, 2)]
    append(server, Membership(VOTERS))
    assert m.Removed not in types_of(receive(server, 2, message))


@pytest.mark.parametrize(("commit", "requests"), [(1, 2), (2, 0)])
def test_a_server_campaigns_until_it_knows_that_its_removal_is_committed(commit: int, requests: int) -> None:
    server = new_follower((1, 2))
    append(server, Membership(VOTERS), WITHOUT_0, commit=commit)
    wait(server, 10 * SECOND)
    assert types_of(time_out(server)) == [m.RequestVote] * requests


def test_a_notice_of_removal_stops_campaigns_until_the_log_passes_it() -> None:
    server = new_follower()
    append(server, None, None)
    time_out(server)
    for index, state in ((1, "candidate"), (2, "follower"), (1, "follower")):
        receive(server, 1, m.Removed(1, index))
        assert server.raft_state == state
    assert time_out(server) == [] and len(notes_of(server, notes.LearnsOfRemoval)) == 1
    append(server, Membership(VOTERS), term=2)
    assert time_out(server)


@pytest.mark.parametrize("is_notified", [False, True])
def test_a_removed_server_redirects_to_an_active_leader_or_else_to_any_other_voter(is_notified: bool) -> None:
    server = new_follower()
    append(server, None if is_notified else WITHOUT_0)
    if is_notified:
        receive(server, 1, m.Removed(1, 2))
    assert {sent.leader for sent in write(server, *range(20))} == {1}
    wait(server, TIMEOUT)
    assert {sent.leader for sent in write(server, *range(20))} == {1, 2}


@pytest.mark.parametrize(
    ("members", "hint"), [(Membership((0, 2), removed=(1,)), NOBODY), (Membership((2,), removed=(0, 1)), 2)]
)
def test_no_client_is_redirected_to_a_removed_leader(members: Membership, hint: int) -> None:
    server = new_follower()
    append(server, members)
    assert write(server, 1) == [Redirect(1, hint)]


def test_a_removed_server_without_a_configuration_names_no_leader() -> None:
    server = new_follower(())
    receive(server, 1, m.Removed(1, 2))
    assert write(server, 1) == [Redirect(1, NOBODY)]


def start_replacement(leader: Any) -> None:
    """Start replacing server 2 with server 3, up to the start of the first catch-up round."""
    start_change(leader, (0, 1, 3))
    acknowledge(leader, 1)
    expire(leader, "heartbeat")


def voters_after(leader: Any, duration: int) -> tuple[int, ...]:
    wait(leader, duration)
    expire(leader, "heartbeat")
    return leader.members.voters


def test_a_learner_gets_a_vote_when_it_reaches_the_commit_index() -> None:
    leader = new_leader()
    start_replacement(leader)
    acknowledge(leader, 3, index=1)
    assert voters_after(leader, 0) == VOTERS and leader.log.last == 2
    acknowledge(leader, 3)
    assert voters_after(leader, 0) == (*VOTERS, 3)


def test_a_trailing_learner_gets_a_vote_when_it_completes_a_round_in_time() -> None:
    leader = new_leader()
    start_replacement(leader)
    acknowledge(leader, 3)
    write(leader, 1)
    acknowledge(leader, 1)
    assert voters_after(leader, 2 * TIMEOUT - 1) == VOTERS
    assert voters_after(leader, 1) == (*VOTERS, 3)


def test_a_change_proceeds_without_a_stalled_learner_which_can_still_get_its_vote() -> None:
    leader = new_leader()
    start_replacement(leader)
    for _ in range(MAX_CATCH_UP_ROUNDS - 1):
        assert voters_after(leader, 2 * TIMEOUT) == VOTERS and not notes_of(leader, notes.LearnerStalled)
    assert voters_after(leader, 2 * TIMEOUT) == (0, 1) and notes_of(leader, notes.LearnerStalled)
    acknowledge(leader, 1, 3)
    assert voters_after(leader, 0) == (0, 1, 3)


@pytest.mark.parametrize("is_elected_again", [False, True], ids=["added again", "new term"])
def test_a_learners_failed_rounds_are_forgotten(is_elected_again: bool) -> None:
    leader = new_leader()
    start_replacement(leader)
    for _ in range(MAX_CATCH_UP_ROUNDS - 1):
        voters_after(leader, 2 * TIMEOUT)
    if is_elected_again:
        append(leader, term=2)
        win_election(leader)
    else:
        start_change(leader, VOTERS)
    acknowledge(leader, 1)
    start_replacement(leader)
    assert voters_after(leader, 2 * TIMEOUT) == VOTERS


def test_a_former_leader_sends_no_heartbeats_when_a_configuration_commits() -> None:
    assert types_of(append(new_leader(), Membership((0, 1)), term=2, commit=2)) == [m.Appended]


def test_a_server_whose_committed_configuration_gives_it_no_vote_does_not_campaign() -> None:
    server = new_follower()
    append(server, Membership((1, 2), learners=(0,)), commit=1)
    assert time_out(server) == []


def test_a_committed_configuration_keeps_the_failed_rounds_of_a_learner() -> None:
    leader = new_leader()
    start_replacement(leader)
    for _ in range(MAX_CATCH_UP_ROUNDS):
        voters_after(leader, 2 * TIMEOUT)
    acknowledge(leader, 1)
    start_change(leader, (0, 3, 4))
    acknowledge(leader, 1, 4)
    assert voters_after(leader, 0) == (0, 1, 4)


def test_a_removal_takes_effect_when_it_commits_together_with_other_entries() -> None:
    leader = new_leader()
    write(leader, 1)
    start_change(leader, (1, 2))
    write(leader, 2)
    acknowledge(leader, 1, 2)
    wait(leader, 10 * SECOND)
    assert leader.raft_state == "follower" and time_out(leader) == []


def test_a_conflict_before_a_configuration_ends_it_too() -> None:
    server = new_follower()
    append(server, None, Membership((0, 1)))
    receive(server, 2, m.AppendEntries(2, 0, 0, (Entry(2),), 0, 0))
    assert len(time_out(server)) == 2
