"""The rules of a server for replicating, committing and applying entries (§5.3, §5.4.2)."""

from typing import Any

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.protocols.log import Entry
from engine.protocols.store import Command, Outcome
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answer
from tests.scenarios.raft.support import (
    CLIENT,
    TIMEOUT,
    acknowledge,
    append,
    new_follower,
    new_leader,
    wait,
    win_election,
    write,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    timer_delay,
    types_of,
)


def entries_of(*terms: int) -> tuple[Entry, ...]:
    return tuple(map(Entry, terms))


def follower_with(*terms: int, **params: Any) -> Any:
    server = new_follower(**params)
    for term in terms:
        append(server, None, term=term)
    return server


def ranges(messages: list) -> list[tuple[int, int]]:
    """Return the first and the last index of each AppendEntries request."""
    return [
        (sent.prev_index + 1, sent.prev_index + len(sent.entries)) for sent in messages if type(sent) is m.AppendEntries
    ]


def test_a_request_of_an_earlier_term_is_refused_and_does_not_postpone_the_election() -> None:
    server = follower_with(2)
    wait(server, 2 * TIMEOUT)
    assert append(server, None, term=1, sent=7) == [m.Appended(2, False, 1, 7)]
    assert expire(server, "election")


@pytest.mark.parametrize(("index", "term", "hint"), [(4, 3, (3, 3)), (4, 0, (0, 0)), (3, 2, (1, 1))])
def test_a_request_without_a_matching_previous_entry_is_refused_with_a_hint(index: int, term: int, hint: tuple) -> None:
    server = follower_with(1, 3, 3)
    assert receive(server, 1, m.Heartbeat(4, index, term, (), 3, 7)) == [m.Heard(4, False, index, 7, *hint)]
    assert server.commit_index == 0


@pytest.mark.parametrize(
    ("sent", "log"), [((1,), (1, 1, 2)), ((3,), (1, 3)), ((1, 3), (1, 1, 3)), ((1, 2, 3), (1, 1, 2, 3))]
)
def test_a_follower_truncates_its_log_only_at_a_conflict(sent: tuple, log: tuple) -> None:
    server = follower_with(1, 1, 2)
    assert receive(server, 1, m.AppendEntries(3, 1, 1, entries_of(*sent), 0, 0)) == [
        m.Appended(3, True, 1 + len(sent), 0)
    ]
    assert tuple(server.log.entries) == entries_of(*log)
    assert bool(notes_of(server, notes.Overwrites)) == (2 not in log)


def test_a_follower_commits_only_what_matches_and_never_less_than_before() -> None:
    server = follower_with(1, 1, 1)
    for matching, commit, expected in ((1, 3, 1), (3, 2, 2), (3, 2, 2), (3, 1, 2)):
        receive(server, 1, m.Heartbeat(2, matching, 1, (), commit, 0))
        assert server.commit_index == expected
    assert notes_of(server, notes.Committed) == [notes.Committed(2, 1, 1), notes.Committed(2, 2, 2)]
    assert notes_of(server, notes.Follows) == [notes.Follows(1, 1), notes.Follows(2, 1)]


def test_a_request_below_the_commit_index_is_acknowledged_up_to_it() -> None:
    server = new_follower()
    append(server, None, None, commit=2)
    assert receive(server, 1, m.Heartbeat(1, 1, 0, (), 2, 0)) == [m.Heard(1, True, 2, 0)]


def test_a_follower_applies_commands_without_answering_the_client() -> None:
    server = new_follower()
    assert types_of(append(server, Command(CLIENT, 1, "write", "x", 7), commit=1)) == [m.Appended]
    assert server.store.read("x") == Outcome(7, 1)


def test_the_leader_answers_in_order_once_a_majority_has_the_entries() -> None:
    leader = new_leader((0, 1, 2, 3))
    write(leader, 1, 2)
    assert acknowledge(leader, 1) == acknowledge(leader, 1, index=1) == []  # the second one is delayed
    assert acknowledge(leader, 2) == [Answer(1, Outcome(None, 2)), Answer(2, Outcome(None, 3))]
    commands = leader.log[2].what, leader.log[3].what
    assert notes_of(leader, notes.Committed) == [notes.Committed(1, 1, 1), notes.Committed(1, 2, 3, commands)]


def test_an_entry_of_an_earlier_term_commits_only_with_one_of_the_current_term() -> None:
    leader = follower_with(1)
    win_election(leader)
    for index, committed in ((1, 0), (2, 2)):
        acknowledge(leader, 1, 2, index=index)
        assert leader.commit_index == committed


def test_a_response_of_an_earlier_term_or_from_no_member_commits_nothing() -> None:
    leader = follower_with(1)
    win_election(leader)
    receive(leader, 1, m.Appended(1, True, 2, 0))
    acknowledge(leader, 3)
    assert leader.commit_index == 0


def test_a_leader_that_has_stepped_down_commits_nothing() -> None:
    server = new_leader(check_quorum=True)
    write(server, 1)
    wait(server, SECOND)
    expire(server, "heartbeat")
    acknowledge(server, 1, 2)
    assert server.commit_index == 1


def test_a_leader_that_is_elected_again_probes_each_follower_from_its_new_entry() -> None:
    leader = new_leader()
    append(leader, None, term=2)
    assert ranges(win_election(leader)) == [(3, 3)] * 2
    assert write(leader, 1) == []


def test_heartbeats_repeat_without_responses_and_name_each_followers_previous_entry() -> None:
    leader = follower_with(1, heartbeat=0.02)
    win_election(leader)
    acknowledge(leader, 1)
    wait(leader, SECOND)
    assert [(sent.prev_index, sent.prev_term) for sent in expire(leader, "heartbeat")] == [(2, 2), (1, 1)]
    assert timer_delay(leader, "heartbeat") == 20 * MILLISECOND


def test_each_acknowledgement_makes_room_for_one_batch() -> None:
    leader = new_leader((0, 1), pipeline=2, batch=2)
    assert ranges(write(leader, 1, 2, 3, 4, 5)) == [(2, 2), (3, 3)]
    assert [ranges(acknowledge(leader, 1, index=index)) for index in (1, 2, 3)] == [[], [(4, 5)], [(6, 6)]]


def test_a_successful_probe_opens_the_whole_pipeline() -> None:
    leader = new_follower(pipeline=2, batch=1)
    win_election(leader)
    write(leader, 1, 2)
    assert ranges(acknowledge(leader, 1, index=0)) == [(1, 1), (2, 2)]


def test_a_rejection_starts_one_probe_and_later_rejections_of_the_pipeline_are_ignored() -> None:
    leader = new_leader(batch=1)
    write(leader, 1, 2, 3)
    rejections = [m.Appended(1, False, index, leader.ctx.steady, 1, 1) for index in (2, 3)]
    assert [ranges(receive(leader, 1, rejection)) for rejection in rejections] == [[(2, 2)], []]


@pytest.mark.parametrize(("index", "age", "first"), [(1, 0, 1), (1, 1, 2), (2, 0, 2)])
def test_acknowledged_entries_are_sent_again_only_if_the_latest_response_rejects_them(
    index: int, age: int, first: int
) -> None:
    leader = new_leader()
    write(leader, 1)
    assert ranges(receive(leader, 1, m.Appended(1, False, index, leader.ctx.steady - age))) == [(first, 2)]


@pytest.mark.parametrize(("hint", "first"), [(1, 2), (3, 3)])
def test_a_probe_follows_the_hint_and_goes_back_at_least_one_entry(hint: int, first: int) -> None:
    leader = follower_with(1, 1, 1)
    win_election(leader)
    assert ranges(receive(leader, 1, m.Appended(2, False, 3, 0, hint, 1))) == [(first, 4)]


def leader_that_sent_a_snapshot() -> Any:
    """Return a leader with the entries 5 to 7, just after it sent follower 2 the snapshot at index 6."""
    leader = new_leader(snapshot_every=4)
    write(leader, 1, 2, 3, 4, 5, 6)
    acknowledge(leader, 1, index=6)
    wait(leader, MILLISECOND)
    assert types_of(receive(leader, 2, m.Appended(1, False, 7, 0, 1, 1))) == [m.InstallSnapshot]
    assert (leader.log.start, leader.snapshot.index) == (4, 6)
    return leader


@pytest.mark.parametrize(("index", "sent"), [(3, []), (4, [(7, 7)])])
def test_an_old_acknowledgement_ends_the_wait_for_a_snapshot_only_if_the_log_continues_from_it(
    index: int, sent: list[tuple[int, int]]
) -> None:
    assert ranges(receive(leader_that_sent_a_snapshot(), 2, m.Appended(1, True, index, 0))) == sent


@pytest.mark.parametrize(("age", "sent"), [(1, []), (0, [m.InstallSnapshot])])
def test_a_snapshot_is_sent_again_only_if_a_request_after_its_timeout_is_rejected(age: int, sent: list[type]) -> None:
    leader = leader_that_sent_a_snapshot()
    wait(leader, leader.max_election_timeout)
    assert types_of(receive(leader, 2, m.Appended(1, False, 6, leader.ctx.steady - age, 1, 1))) == sent


def test_a_snapshot_pauses_a_pipeline_that_has_room() -> None:
    leader = new_leader(snapshot_every=4, pipeline=2)
    for serial in range(1, 9):
        write(leader, serial)
        acknowledge(leader, 1)
    assert leader.snapshot.index < leader.log.last
    assert types_of(acknowledge(leader, 2, index=3)) == [m.InstallSnapshot]
