"""The rules of a server for terms, votes and pre-votes (§5.1, §5.2, §5.4.1, thesis §9.6)."""

from typing import Any

import pytest

from engine.declarations.misbehaviour import world_of
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol.client import NOBODY, Redirect
from scenarios.raft.protocol.membership import Membership
from tests.scenarios.raft.support import (
    TIMEOUT,
    VOTERS,
    acknowledge,
    append,
    new_follower,
    new_leader,
    time_out,
    wait,
    write,
)
from tests.support.handlers import (
    expire,
    receive,
    restarted,
    sent_during,
    set_time,
    timer_delay,
    types_of,
)


def test_a_follower_that_times_out_asks_the_other_voters_and_votes_for_itself() -> None:
    server = new_follower()
    append(server, None, Membership(VOTERS, learners=(3,)))
    assert sent_during(server, time_out, server) == [(voter, m.RequestVote(2, 2, 1)) for voter in (1, 2)]
    assert receive(server, 1, m.RequestVote(2, 2, 1)) == [m.Vote(2, False)]
    assert write(server, 1) == [Redirect(1, NOBODY)]


def test_each_election_has_a_new_random_timeout() -> None:
    server, delays = new_follower(), set()
    for _ in range(5):
        delays.add(timer_delay(server, "election"))
        time_out(server)
    assert len(delays) == 5 and TIMEOUT <= min(delays) < max(delays) <= 2 * TIMEOUT


def test_a_heartbeat_postpones_the_election_by_a_whole_timeout() -> None:
    server = new_follower()
    timeout = timer_delay(server, "election")
    wait(server, 1)
    append(server)
    set_time(server, timeout)
    assert expire(server, "election") == [] and timer_delay(server, "election") == 1
    wait(server, 1)
    assert types_of(expire(server, "election")) == [m.RequestVote] * 2


def test_the_fire_command_starts_an_election_despite_a_recent_heartbeat() -> None:
    server = new_follower()
    sim = world_of(server)
    sim.run(until=0.01)
    append(server)
    sim.apply(f"fire {server.name} election")
    sim.run(until=0.011)
    assert server.raft_state == "candidate"


def test_a_server_votes_for_one_candidate_per_term_even_after_a_restart() -> None:
    server = new_follower()
    for candidate, term, granted in ((1, 1, True), (2, 1, False), (1, 1, True), (2, 2, True), (2, 1, False)):
        assert receive(server, candidate, m.RequestVote(term, 0, 0)) == [m.Vote(server.term, granted)]
        server = restarted(server)


@pytest.mark.parametrize(("index", "term", "granted"), [(3, 1, False), (1, 2, False), (2, 2, True), (1, 3, True)])
def test_only_an_up_to_date_candidate_gets_the_vote_and_restarts_the_timer(
    index: int, term: int, granted: bool
) -> None:
    server = new_follower()
    append(server, None, None, term=2)
    wait(server, 2 * TIMEOUT)
    assert receive(server, 2, m.RequestVote(4, index, term)) == [m.Vote(4, granted)]
    assert write(server, 1) == [Redirect(1, NOBODY)]
    assert bool(expire(server, "election")) != granted


def test_a_candidate_needs_a_majority_of_votes_in_its_own_term() -> None:
    server = new_follower((0, 1, 2, 3))
    time_out(server)
    receive(server, 1, m.Vote(1, True))
    time_out(server)
    for voter, vote in ((1, m.Vote(1, True)), (1, m.Vote(3, True, True)), (1, m.Vote(2, False)), (3, m.Vote(2, False))):
        receive(server, voter, vote)
    assert receive(server, 2, m.Vote(2, True)) == receive(server, 2, m.Vote(2, True)) == []
    assert types_of(receive(server, 3, m.Vote(2, True))) == [m.AppendEntries] * 3
    assert (server.leader, list(server.ctx.timers)) == (0, ["heartbeat"])


def test_a_candidate_follows_the_leader_of_its_term_and_keeps_its_vote() -> None:
    server = new_follower()
    time_out(server)
    append(server)
    assert receive(server, 2, m.Vote(1, True)) == []
    assert receive(server, 2, m.RequestVote(1, 0, 0)) == [m.Vote(1, False)]
    assert write(server, 1) == [Redirect(1, 1)]


@pytest.mark.parametrize("message", [m.Vote(2, True), m.Vote(2, False, True), m.Appended(2, False, 0, 0)])
def test_a_higher_term_deposes_a_leader(message: Any) -> None:
    server = new_leader()
    assert receive(server, 1, message) == []
    assert (server.raft_state, server.term, list(server.ctx.timers)) == ("follower", 2, ["election"])


def test_a_pre_vote_is_granted_for_a_later_term_and_changes_no_state() -> None:
    server = new_follower()
    receive(server, 1, m.RequestVote(1, 0, 0))
    for candidate, term in ((1, 1), (2, 2)):
        assert receive(server, candidate, m.RequestVote(term, 0, 0, True)) == [m.Vote(term, term == 2, True)]
    assert (server.term, server.voted_for) == (1, 1)


def test_the_term_rises_only_after_a_majority_of_pre_votes() -> None:
    server = new_follower(prevote=True)
    assert time_out(server) == [m.RequestVote(1, 0, 0, True)] * 2 and server.term == 0
    assert receive(server, 1, m.Vote(1, True, True)) == [m.RequestVote(1, 0, 0)] * 2


def test_a_pre_vote_ends_when_a_majority_refuses_in_this_round() -> None:
    server, refusal = new_follower(prevote=True), m.Vote(1, False, True)
    append(server)
    for voter in (1, 2):
        time_out(server)
        receive(server, voter, refusal)
    for stale in (m.Vote(0, False, True), m.Vote(1, True, True)):
        receive(server, 1, stale)
    assert server.raft_state == "pre-candidate"
    receive(server, 1, refusal)
    assert server.raft_state == "follower"


@pytest.mark.parametrize(
    ("params", "candidate", "is_pre_vote"),
    [({"check_quorum": True}, 2, False), ({"reads": "lease"}, 2, False), ({}, 3, False), ({}, 2, True)],
    ids=["check quorum", "lease", "not a member", "pre-vote"],
)
def test_a_candidate_is_disregarded_for_the_minimum_timeout_after_a_heartbeat(
    params: dict, candidate: int, is_pre_vote: bool
) -> None:
    server, request = new_follower(**params), m.RequestVote(2, 0, 0, is_pre_vote)
    wait(server, 100)
    append(server)
    wait(server, TIMEOUT - 1)
    assert receive(server, candidate, request) == []
    assert receive(server, candidate, m.RequestVote(1, 0, 0, is_pre_vote)) == [m.Vote(1, False, is_pre_vote)]
    wait(server, 1)
    assert receive(server, candidate, request) == [m.Vote(2, True, is_pre_vote)]


def test_with_check_quorum_a_leader_steps_down_after_the_maximum_timeout_without_a_majority() -> None:
    server = new_leader(check_quorum=True)
    wait(server, 100)
    acknowledge(server, 1)
    receive(server, 1, m.Heard(1, True, 1, 0))  # delayed
    wait(server, 2 * TIMEOUT)
    assert len(expire(server, "heartbeat")) == 2
    wait(server, 1)
    assert expire(server, "heartbeat") == []
    assert write(server, 1) == [Redirect(1, NOBODY)]


def test_a_pre_candidate_of_an_earlier_term_is_told_the_current_one() -> None:
    server = new_follower()
    append(server, term=3)
    for _ in range(2):  # with an active leader, and then without
        assert receive(server, 2, m.RequestVote(1, 0, 0, True)) == [m.Vote(3, False, True)]
        wait(server, TIMEOUT)
