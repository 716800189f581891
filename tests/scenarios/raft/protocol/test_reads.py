"""Reads through the log, with ReadIndex and with a lease (§8, thesis §6.4)."""

import pytest

from engine.base.duration import SECOND
from engine.protocols.store import Command, Outcome
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol.client import Answer
from scenarios.raft.protocol.reconfiguration import start_change
from scenarios.raft.protocol.transfer import start_transfer
from tests.scenarios.raft.support import (
    CLIENT,
    TIMEOUT,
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
    receive,
    restarted,
    types_of,
)

HEARTBEATS = [m.Heartbeat] * 2


def test_by_default_a_read_goes_through_the_log() -> None:
    assert types_of(read(new_leader())) == [m.AppendEntries] * 2


def test_a_read_is_answered_once_after_a_majority_acknowledges_a_later_heartbeat() -> None:
    leader = new_leader(reads="read-index")
    write(leader, 7)
    acknowledge(leader, 1)
    wait(leader, 1)
    assert types_of(read(leader)) == HEARTBEATS
    assert receive(leader, 2, m.Heard(1, True, 2, leader.ctx.steady - 1)) == []
    assert acknowledge(leader, 1, 2) == [Answer(99, Outcome(7, 2))]


@pytest.mark.parametrize("reads", ["read-index", "lease"])
def test_a_new_leader_answers_no_read_before_its_no_op_commits(reads: str) -> None:
    leader = new_follower(reads=reads)
    append(leader, Command(CLIENT, 1, "write", "x", 7))
    win_election(leader)
    assert Answer not in types_of(read(leader) + acknowledge(leader, 1, index=1))
    assert acknowledge(leader, 1)[-1] == Answer(99, Outcome(7, 1))


def test_a_deposed_leader_drops_its_pending_reads() -> None:
    server = new_follower(reads="read-index")
    win_election(server)
    read(server)
    assert types_of(append(server, None, term=2, commit=2)) == [m.Appended]


def test_a_leader_answers_its_reads_before_it_steps_down_for_its_removal() -> None:
    leader = new_leader(reads="read-index")
    start_change(leader, (1, 2))
    wait(leader, 1)
    read(leader)
    assert Answer in types_of(acknowledge(leader, 1, 2))


def test_a_lease_lasts_for_the_minimum_election_timeout() -> None:
    leader = new_leader(reads="lease")
    wait(leader, TIMEOUT - 1)
    assert types_of(read(leader)) == [Answer]
    wait(leader, 1)
    assert types_of(read(leader)) == HEARTBEATS


@pytest.mark.parametrize(("delay", "sent"), [(-1, HEARTBEATS), (0, [Answer])])
def test_only_a_heartbeat_from_the_deadline_of_a_transfer_renews_the_lease(delay: int, sent: list) -> None:
    leader = new_leader(reads="lease")
    start_transfer(leader, 1)
    wait(leader, 2 * TIMEOUT + delay)
    acknowledge(leader, 2)
    wait(leader, 10)
    assert types_of(read(leader)) == sent


def test_a_restarted_server_honours_a_lease_that_it_may_have_granted() -> None:
    assert receive(restarted(new_follower(reads="lease")), 1, m.RequestVote(1, 0, 0)) == []


def test_a_read_long_after_the_lease_is_confirmed_by_any_later_heartbeat() -> None:
    leader = new_leader(reads="lease")
    wait(leader, SECOND)
    assert types_of(read(leader)) == HEARTBEATS
    wait(leader, SECOND)
    assert types_of(acknowledge(leader, 1)) == [Answer]
