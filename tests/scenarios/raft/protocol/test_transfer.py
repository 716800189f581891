"""Leadership transfer (thesis §3.10)."""

from typing import Any

import pytest

from engine.base.duration import SECOND
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answer, Redirect
from scenarios.raft.protocol.transfer import start_transfer
from tests.scenarios.raft.support import (
    TIMEOUT,
    VOTERS,
    acknowledge,
    append,
    new_follower,
    new_leader,
    read,
    wait,
    win_election,
    write,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    restarted,
    sent_during,
    types_of,
)


def transfer_request(deadline: int) -> m.RequestVote:
    return m.RequestVote(2, 1, 1, transfer=True, transfer_deadline=deadline)


def test_an_up_to_date_target_is_told_to_campaign_at_once() -> None:
    leader = new_leader()
    assert sent_during(leader, start_transfer, leader, 2) == [(2, m.TimeoutNow(1, leader.ctx.steady + 2 * TIMEOUT))]
    assert acknowledge(leader, 1) == []


@pytest.mark.parametrize("delay", [0, 2 * TIMEOUT])
def test_a_lagging_target_is_told_to_campaign_if_it_catches_up_in_time(delay: int) -> None:
    leader = new_leader()
    write(leader, 1)
    assert sent_during(leader, start_transfer, leader, 2) == []
    wait(leader, delay)
    assert (m.TimeoutNow in types_of(acknowledge(leader, 2))) == (delay == 0)


def test_the_leader_refuses_requests_until_the_transfer_expires() -> None:
    leader = new_leader()
    start_transfer(leader, 2)
    wait(leader, 2 * TIMEOUT - 1)
    assert write(leader, 1) == [Redirect(1, NOBODY)]
    wait(leader, 1)
    assert types_of(write(leader, 1, 2)) == [m.AppendEntries] * 4
    assert notes_of(leader, notes.TransferAborted) == [notes.TransferAborted(2)]


def test_a_transfer_expires_without_client_requests() -> None:
    leader = new_leader()
    start_transfer(leader, 2)
    wait(leader, 2 * TIMEOUT)
    expire(leader, "heartbeat")
    assert notes_of(leader, notes.TransferAborted)


def test_a_completed_transfer_is_never_aborted() -> None:
    server = new_leader()
    start_transfer(server, 1)
    append(server, term=2)
    wait(server, 2 * TIMEOUT)
    assert write(server, 1) == [Redirect(1, 1)]
    win_election(server)
    write(server, 1)
    assert not notes_of(server, notes.TransferAborted)


def test_only_a_voter_in_the_leaders_term_campaigns_and_it_skips_the_pre_vote() -> None:
    for voters, term, requests in ((VOTERS, 1, 2), (VOTERS, 0, 0), ((1, 2), 1, 0)):
        server = new_follower(voters, prevote=True)
        append(server, None)
        assert receive(server, 1, m.TimeoutNow(term, 1)) == [transfer_request(1)] * requests


def test_a_transfer_overrides_check_quorum_even_after_its_deadline() -> None:
    assert receive(new_leader(check_quorum=True), 1, transfer_request(1)) == [m.Vote(2, True)]


@pytest.mark.parametrize("message", [transfer_request(100), m.TimeoutNow(1, 100)])
@pytest.mark.parametrize(("heartbeats", "takes_part"), [((99,), True), ((100,), False), ((98, 101, 99), False)])
def test_a_transfer_overrides_only_a_lease_from_before_its_deadline(
    message: Any, heartbeats: tuple, takes_part: bool
) -> None:
    server = new_follower(reads="lease")
    for sent in heartbeats:
        append(server, sent=sent)
    assert bool(receive(server, 1, message)) == takes_part


def test_a_leader_with_a_lease_votes_for_its_target_only_before_the_deadline() -> None:
    leader = new_leader(reads="lease")
    assert receive(leader, 1, transfer_request(leader.ctx.steady)) == []
    assert receive(leader, 1, transfer_request(leader.ctx.steady + 1)) == [m.Vote(2, True)]


def test_with_leases_a_restarted_server_takes_no_part_in_a_transfer_for_the_minimum_timeout() -> None:
    server = new_follower(reads="lease")
    wait(server, 100)
    server = restarted(server)
    for duration, requests in ((TIMEOUT - 1, 0), (1, 2)):
        wait(server, duration)
        assert len(receive(server, 1, m.TimeoutNow(1, SECOND))) == requests


def test_a_leader_that_is_elected_again_before_the_deadline_has_its_lease() -> None:
    leader = new_leader(reads="lease")
    start_transfer(leader, 1)
    receive(leader, 1, m.TimeoutNow(2, SECOND))
    receive(leader, 1, m.Vote(3, True))
    acknowledge(leader, 1)
    wait(leader, 1)
    assert types_of(read(leader)) == [Answer]
