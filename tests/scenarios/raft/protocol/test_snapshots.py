"""Log compaction and InstallSnapshot (§7, Figure 13)."""

from typing import Any

import pytest

from engine.protocols.store import Command, Outcome, Store
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.membership import Membership
from tests.scenarios.raft.support import (
    CLIENT,
    VOTERS,
    acknowledge,
    append,
    new_follower,
    new_leader,
    wait,
    write,
)
from tests.support.handlers import (
    expire,
    receive,
    restarted,
    sent_during,
    types_of,
)


def install(server: Any, index: int, last_term: int, term: int = 2) -> list:
    """Pass `server` a snapshot with four voters in which x is 7, and return its response."""
    snapshot = m.Snapshot(index, last_term, Membership((*VOTERS, 3)), Store(values={"x": Outcome(7, 1)}))
    return receive(server, 1, m.InstallSnapshot(term, snapshot, 0))


@pytest.mark.parametrize(("interval", "starts"), [(4, [0, 0, 0, 2, 2, 2, 2, 6]), (0, [0] * 8)])
def test_the_log_is_compacted_after_each_interval_and_keeps_half_of_it(interval: int, starts: list[int]) -> None:
    server = new_follower(snapshot_every=interval)
    for index, start in enumerate(starts, 1):
        append(server, None, commit=index)
        assert server.log.start == start


def test_a_restart_loads_the_snapshot_which_has_nothing_of_later_entries() -> None:
    server = new_follower(snapshot_every=2)
    append(server, *[Command(CLIENT, value, "write", "x", value) for value in (1, 2, 3)], Membership((0, 1)), commit=2)
    append(server, commit=3)
    server = restarted(server)
    assert (server.commit_index, server.store.read("x").result) == (2, 2)
    assert (server.snapshot.members.voters, server.members.voters) == (VOTERS, (0, 1))


@pytest.mark.parametrize(("last_term", "last_index"), [(1, 3), (2, 2)])
def test_a_snapshot_replaces_the_state_and_keeps_only_a_log_that_matches_it(last_term: int, last_index: int) -> None:
    server = new_follower()
    append(server, None, None, None)
    assert install(server, 2, last_term) == [m.Appended(2, True, 2, 0)]
    assert (server.log.last, server.store.read("x").result, server.leader) == (last_index, 7, 1)
    assert server.members.has_vote(3)


@pytest.mark.parametrize(
    ("index", "term"), [(1, 3), (2, 3), (5, 1)], ids=["older", "already committed", "earlier term"]
)
def test_an_outdated_snapshot_is_not_installed(index: int, term: int) -> None:
    server, is_current = new_follower(), term == 3
    append(server, None, None, commit=2)
    receive(server, 2, m.RequestVote(3, 0, 0))
    assert install(server, index, 1, term) == [m.Appended(3, is_current, 2, 0)]
    assert (server.snapshot.index, server.leader) == (0, 1 if is_current else NOBODY)


def test_a_new_entry_waits_until_the_follower_has_answered_the_snapshot() -> None:
    leader = new_leader(snapshot_every=2, pipeline=2)
    write(leader, 1, 2, 3, 4)
    acknowledge(leader, 1)
    assert types_of(acknowledge(leader, 2, index=3)) == [m.InstallSnapshot]
    assert [to for to, _ in sent_during(leader, write, leader, 5)] == [1]
    assert expire(leader, "heartbeat")[1].prev_index == 5
    assert [sent.prev_index for sent in acknowledge(leader, 2, index=5)] == [5]


def reject_after(leader: Any, duration: int) -> list[type]:
    """Let server 2, whose log is empty, reject a heartbeat after `duration` µs. Return what `leader` sends."""
    wait(leader, duration)
    return types_of(receive(leader, 2, m.Heard(leader.term, False, leader.next_index[2] - 1, leader.ctx.steady)))


def test_a_snapshot_is_resent_after_a_timeout_that_doubles_up_to_a_limit_and_shrinks_after_an_answer() -> None:
    leader = new_leader(snapshot_every=2)
    for factors in ((1, 2, 4, 8, 8), (1,)):
        write(leader, *range(leader.log.last, leader.log.last + 4))
        acknowledge(leader, 1)
        assert reject_after(leader, 1) == [m.InstallSnapshot]
        for factor in factors:
            assert reject_after(leader, factor * leader.max_election_timeout - 1) == []
            assert reject_after(leader, 1) == [m.InstallSnapshot]
        acknowledge(leader, 2)
