"""The rules of a replica for requests, pre-prepares, votes and execution."""

from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from engine.protocols.replicated import digest_of
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.replica import MAX_VIEWS_AHEAD
from tests.scenarios.pbft.support import (
    CLIENT,
    backup_after,
    claim_batch,
    commit_batch,
    idle_agent,
    new_view,
    pre_prepare,
    receive_all,
    rejections,
    request,
    view_change,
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


def test_a_backup_relays_a_request_only_from_its_client_and_in_an_active_view() -> None:
    backup = idle_agent(2)
    assert sent_during(backup, backup.on_message, CLIENT, request()) == [(0, request())]
    assert receive(backup, 3, request()) == []
    backup.start_view_change(1)
    assert receive(backup, CLIENT, request()) == []


def test_only_the_last_executed_request_gets_its_reply_again() -> None:
    backup = idle_agent(2)
    commit_batch(backup, pre_prepare(timestamp=2))
    assert types_of(receive(backup, CLIENT, request(2))) == [m.Reply]
    assert receive(backup, CLIENT, request(1)) == []


def test_a_primary_assigns_a_request_once_even_after_a_restart() -> None:
    primary = idle_agent(0)
    assert types_of(receive(primary, CLIENT, request())) == [m.PrePrepare] * 3
    assert receive(primary, CLIENT, request()) == []
    primary = restarted(primary)
    assert receive(primary, CLIENT, request()) == []
    assert receive(primary, CLIENT, request(2))[0].seq == 2


def test_with_batching_requests_wait_for_the_batch_in_progress() -> None:
    primary = idle_agent(0, batch=4)
    receive(primary, CLIENT, request())
    assert receive(primary, CLIENT + 1, request(client=CLIENT + 1)) == []


@pytest.mark.parametrize("seq", [0, 1, 20, 21])
def test_the_low_watermark_is_exclusive_and_the_high_one_inclusive(seq: int) -> None:
    backup, proposal = idle_agent(2), pre_prepare(seq)
    assert backup.admit_vote(m.Commit(0, seq, proposal.digest, 1)) == (seq in (1, 20))
    assert bool(receive(backup, 0, proposal)) == (seq in (1, 20))


def test_a_backup_accepts_only_the_first_pre_prepare_of_the_primary() -> None:
    backup = idle_agent(2)
    assert receive(backup, 1, pre_prepare().but(replica=1)) == []
    assert types_of(receive(backup, 0, pre_prepare())) == [m.Prepare] * 3
    assert receive(backup, 0, pre_prepare(timestamp=2)) == []


@pytest.mark.parametrize(
    "batch", [(), (request(1), request(2)), (request(client=3),)], ids=["empty", "long", "no client"]
)
def test_a_pre_prepare_with_an_invalid_batch_is_rejected(batch: tuple) -> None:
    assert receive(idle_agent(2), 0, m.PrePrepare(0, 1, digest_of(batch), batch, 0)) == []


def test_the_primarys_prepare_does_not_count() -> None:
    backup, proposal = idle_agent(2), pre_prepare()
    receive(backup, 0, proposal)
    assert receive(backup, 0, m.Prepare(0, 1, proposal.digest, 0)) == []
    assert types_of(receive(backup, 1, m.Prepare(0, 1, proposal.digest, 1))) == [m.Commit] * 3


def test_commits_execute_nothing_before_the_batch_has_prepared() -> None:
    backup, proposal = idle_agent(2), pre_prepare()
    receive(backup, 0, proposal)
    for other in backup.others:
        receive(backup, other, m.Commit(0, 1, proposal.digest, other))
    assert backup.last_executed == 0
    receive(backup, 1, m.Prepare(0, 1, proposal.digest, 1))
    assert backup.last_executed == 1


def test_a_vote_must_be_for_this_view_or_a_near_one() -> None:
    backup = idle_agent(2)
    backup.view = 1
    views = (0, 1, 1 + MAX_VIEWS_AHEAD, 2 + MAX_VIEWS_AHEAD)
    assert [backup.admit_vote(m.Commit(view, 1, bytes(32), 3)) for view in views] == [False, True, True, False]
    assert backup.catching_up


def test_f_plus_one_prepares_show_that_a_sequence_number_is_in_use() -> None:
    backup = idle_agent(2)
    for sender, highest in ((1, 0), (3, 5)):
        receive(backup, sender, m.Prepare(0, 5, bytes(32), sender))
        assert backup.highest_seen == highest


def test_execution_stops_at_a_gap() -> None:
    backup = idle_agent(2)
    commit_batch(backup, pre_prepare(2))
    assert backup.last_executed == 0
    commit_batch(backup, pre_prepare(1))
    assert backup.last_executed == 2


def test_the_progress_timer_restarts_only_when_its_own_request_is_executed() -> None:
    starved, served = idle_agent(2), idle_agent(2)
    for backup, client in ((starved, CLIENT + 1), (served, CLIENT)):
        receive(backup, client, request(client=client))
        receive(backup, CLIENT + 1, request(client=CLIENT + 1))
        backup.view_change_attempts = 3
        set_time(backup, 100)
        commit_batch(backup, pre_prepare())
    timeout = served.params.timeout_us
    assert (timer_delay(starved, "progress"), starved.view_change_attempts) == (timeout - 100, 3)
    assert (timer_delay(served, "progress"), served.view_change_attempts) == (timeout, 0)


def test_the_primary_times_requests_too() -> None:
    primary = idle_agent(0)
    receive(primary, CLIENT, request())
    assert "progress" in primary.ctx.timers


def test_the_primary_stops_at_the_high_watermark_until_a_checkpoint_is_stable() -> None:
    primary = idle_agent(0)
    primary.seqno = primary.high_watermark - 1
    assert [len(receive(primary, CLIENT, request(timestamp))) for timestamp in (1, 2)] == [3, 0]
    assert len(sent_during(primary, primary.mark_stable, 10)) == 3


def test_prepares_that_precede_the_pre_prepare_count_and_start_the_retry_timer() -> None:
    backup, proposal = idle_agent(2), pre_prepare()
    receive(backup, 1, m.Prepare(0, 1, proposal.digest, 1))
    assert "retry" in backup.ctx.timers
    assert types_of(receive(backup, 0, proposal)) == [m.Prepare] * 3 + [m.Commit] * 3


def test_a_pre_prepare_of_a_later_view_starts_catching_up() -> None:
    backup = idle_agent(2)
    receive(backup, 1, pre_prepare(view=1))
    assert backup.catching_up


def test_a_replica_beyond_the_group_ignores_messages() -> None:
    replica = idle_agent(2)
    replica.n = 2
    assert receive(replica, CLIENT, request()) == []


@pytest.mark.parametrize(
    "message",
    [
        pytest.param(m.Commit(0, 1, bytes(32), CLIENT), id="vote of a client"),
        pytest.param(m.Commit(0, 1, b"short", 1), id="malformed"),
        pytest.param(pre_prepare().but(replica=1), id="pre-prepare of a backup"),
        pytest.param(pre_prepare(view=2), id="pre-prepare in its own name"),
        pytest.param(pre_prepare().but(digest=bytes(32)), id="wrong digest"),
        pytest.param(m.Prepare(0, 1, bytes(32), 0), id="prepare of the primary"),
        pytest.param(m.Checkpoint(7, bytes(32), 0), id="between checkpoints"),
        pytest.param(view_change(0).but(stable=10), id="inconsistent view-change"),
        pytest.param(new_view().but(replica=3), id="new-view of a backup"),
        pytest.param(m.Committed(1, 0, (request(1), request(2)), 0), id="oversized batch"),
    ],
)
def test_an_invalid_message_is_counted_and_has_no_effect(message: Any) -> None:
    backup = idle_agent(2)
    assert receive(backup, 0, message) == []
    assert rejections(backup) == 1
    assert not (backup.log or backup.view_changes or backup.checkpoints or backup.ctx.timers)


def test_one_request_of_no_client_invalidates_a_batch() -> None:
    batch = (request(), request(client=3))
    assert receive(idle_agent(2, batch=2), 0, m.PrePrepare(0, 1, digest_of(batch), batch, 0)) == []


def test_a_pre_prepare_of_an_earlier_view_is_ignored() -> None:
    assert receive_all(idle_agent(2), new_view(), pre_prepare()) == []


def test_a_clients_first_timestamp_may_be_zero() -> None:
    primary = idle_agent(0)
    assert [len(receive_all(primary, request(timestamp))) for timestamp in (0, 0, 1)] == [3, 0, 3]


@pytest.mark.parametrize(
    ("timestamp", "batch"),
    [
        (1, (request(2), request(2, CLIENT + 1))),
        (2, (request(2), request(2, CLIENT + 1))),
        (3, (request(2, CLIENT + 1), request(3))),
    ],
)
def test_only_a_newer_request_replaces_a_queued_one_and_it_goes_to_the_back(timestamp: int, batch: tuple) -> None:
    primary = idle_agent(0, batch=2)
    first, *_ = receive_all(primary, request(1, CLIENT + 1), request(2), request(2, CLIENT + 1), request(timestamp))
    assert commit_batch(primary, first)[-1].batch == batch


def test_a_request_that_is_proposed_again_is_neither_timed_nor_answered_again() -> None:
    backup = backup_after(1)
    receive_all(backup, pre_prepare(2, timestamp=1))
    assert "progress" not in backup.ctx.timers
    assert m.Reply not in types_of(commit_batch(backup, pre_prepare(2, timestamp=1)))


def test_a_backup_times_a_request_that_it_knows_only_from_a_pre_prepare() -> None:
    backup = idle_agent(2)
    receive_all(backup, pre_prepare())
    assert timer_delay(backup, "progress") == backup.params.timeout_us
    assert {(type(sent), sent.view) for sent in expire(backup, "progress")} == {(m.ViewChange, 1)}


def test_another_request_does_not_restart_the_timers() -> None:
    backup = idle_agent(2, timeout=1)
    receive_all(backup, request())
    set_time(backup, 100)
    receive_all(backup, request(client=CLIENT + 1))
    assert (timer_delay(backup, "progress"), timer_delay(backup, "retry")) == (SECOND - 100, SECOND // 2 - 100)


def test_a_clients_next_request_gets_a_whole_timeout() -> None:
    backup = idle_agent(2)
    receive_all(backup, request(1), request(2))
    set_time(backup, 100)
    commit_batch(backup, pre_prepare())
    assert timer_delay(backup, "progress") == backup.params.timeout_us


def test_a_replica_commits_once_and_counts_its_own_commit() -> None:
    backup, vote = idle_agent(2), (0, 1, pre_prepare().digest)
    receive_all(backup, pre_prepare(), m.Prepare(*vote, 1))
    assert receive_all(backup, m.Prepare(*vote, 3), m.Commit(*vote, 0)) == []
    assert types_of(receive_all(backup, m.Commit(*vote, 1))) == [m.Reply]


@pytest.mark.parametrize("vote", [m.Prepare, m.Commit])
def test_a_vote_above_the_high_watermark_is_not_logged(vote: type) -> None:
    backup = idle_agent(2)
    receive_all(backup, vote(0, 21, bytes(32), 1))
    assert not backup.log


def test_each_block_builds_on_the_previous_one() -> None:
    first, second = backup_after(2).chain
    assert second.block.parent == first.block.id


def test_a_log_entry_shows_its_phase() -> None:
    backup, vote, phases = idle_agent(2), (0, 1, pre_prepare().digest), []
    for message in (m.Commit(*vote, 0), pre_prepare(), m.Prepare(*vote, 1), m.Commit(*vote, 1)):
        receive_all(backup, message)
        phases.append(backup.log[1].display_text(None))
    assert phases == ["no pre-prepare", "pre-prepared in view 0", "prepared in view 0", "committed in view 0"]


def test_a_committed_batch_waits_for_an_earlier_one_that_has_only_pre_prepared() -> None:
    backup = idle_agent(2)
    receive_all(backup, pre_prepare(1))
    assert m.Reply not in types_of(commit_batch(backup, pre_prepare(2)))


def test_each_receiver_accepts_its_own_mac_even_from_a_restarted_primary() -> None:
    client = idle_agent(CLIENT, authentication="mac")
    sim = world_of(client)
    restarted(sim.agents[0])
    client.submit(request().transfer.to, 1)
    sim.run(until=client.params.timeout)
    assert (client.completed, rejections(client)) == (1, 0)


def test_a_client_cannot_vote_with_its_own_valid_mac() -> None:
    backup = idle_agent(2, authentication="mac")
    receive_all(backup, world_of(backup).agents[CLIENT].with_authentication(m.Commit(0, 1, bytes(32), CLIENT)))
    assert not backup.log


def test_a_batch_below_the_size_limit_prepares_with_more_prepares_than_it_needs() -> None:
    backup, proposal = idle_agent(2, batch=4), pre_prepare()
    receive_all(backup, *[m.Prepare(0, 1, proposal.digest, other) for other in (1, 3)])
    assert m.Commit in types_of(receive_all(backup, proposal))


def test_an_executed_request_ends_the_wait_for_an_earlier_one_of_its_client() -> None:
    backup = idle_agent(2)
    receive_all(backup, request(0))
    claim_batch(backup, 1)
    assert "progress" not in backup.ctx.timers
