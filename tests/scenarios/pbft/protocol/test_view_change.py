"""The rules of a replica for view-changes and new-views."""

import pytest

from engine.base.duration import SECOND
from engine.protocols.replicated import digest_of
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.new_view import is_consistent
from scenarios.pbft.protocol.replica import MAX_EARLY_PRE_PREPARES, MAX_TIMEOUT_DOUBLINGS
from tests.scenarios.pbft.support import (
    CLIENT,
    backup_after,
    claim_batch,
    commit_batch,
    idle_agent,
    new_view,
    new_view_with,
    pre_prepare,
    receive_all,
    request,
    view_change,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    restarted,
    set_time,
    timer_delay,
    types_of,
)


def test_the_timeout_doubles_with_each_failed_view_change() -> None:
    backup, factors = idle_agent(3), []
    for view in (1, 2, 3):
        backup.start_view_change(view)
        factors.append(backup.view_change_timeout() // backup.params.timeout_us)
    assert factors == [1, 2, 4]


def test_a_replica_joins_the_smallest_of_f_plus_one_later_views() -> None:
    backup = idle_agent(3)
    receive(backup, 0, view_change(0, 5))
    receive(backup, 0, view_change(0, 1))  # only the latest of each replica counts
    assert backup.view == 0
    receive(backup, 1, view_change(1, 2))
    assert (backup.view, backup.view_pending) == (2, True)


def test_the_new_view_timer_needs_a_quorum_in_which_later_views_count() -> None:
    backup = idle_agent(3)
    backup.start_view_change(1)
    receive(backup, 0, view_change(0))
    assert "new view" not in backup.ctx.timers
    receive(backup, 2, view_change(2, 2))
    assert "new view" in backup.ctx.timers
    expire(backup, "new view")
    assert backup.view == 2


def test_a_replica_that_has_left_a_view_does_not_vote_or_time_requests_in_it() -> None:
    backup, proposal = idle_agent(3), pre_prepare()
    receive(backup, 0, proposal)
    backup.start_view_change(1)
    assert commit_batch(backup, proposal) == commit_batch(backup, pre_prepare(2)) == []
    receive(backup, CLIENT, request(3))
    assert "progress" not in backup.ctx.timers


def test_the_next_primary_proposes_only_after_a_quorum_of_view_changes() -> None:
    primary = idle_agent(1)
    primary.start_view_change(1)
    assert receive(primary, CLIENT, request()) == receive(primary, 2, view_change(2)) == []
    assert types_of(receive(primary, 3, view_change(3))) == [m.NewView] * 3 + [m.PrePrepare] * 3


@pytest.mark.parametrize(
    "change",
    [
        {"replica": 2},
        {"changes": (view_change(0), view_change(1))},
        {"changes": (view_change(0), view_change(1), view_change(1))},
        {"changes": (view_change(0), view_change(1), view_change(2, 2))},
        {"pre_prepares": (pre_prepare(view=1),)},
    ],
    ids=["not the primary", "too few", "repeated", "another view", "another decision"],
)
def test_an_invalid_new_view_is_rejected(change: dict) -> None:
    backup = idle_agent(3)
    receive(backup, 1, new_view().but(**change))
    assert backup.view == 0
    receive(backup, 1, new_view())
    assert (backup.view, backup.view_pending) == (1, False)


def test_a_repeated_or_earlier_new_view_changes_nothing() -> None:
    backup = idle_agent(3)
    receive(backup, 2, new_view(2))
    receive(backup, 2, pre_prepare(view=2))
    for view in (1, 2):
        receive(backup, view, new_view(view))
    assert (backup.view, backup.log[1].view) == (2, 2)


def test_a_pre_prepare_that_overtakes_its_new_view_is_accepted_after_it() -> None:
    backup = idle_agent(3)
    assert receive(backup, 1, pre_prepare(view=1)) == []
    assert types_of(receive(backup, 1, new_view())) == [m.Prepare] * 3


def test_a_new_view_discards_old_votes_and_assignments_but_keeps_p_and_q() -> None:
    backup, proposal = idle_agent(3), pre_prepare(2)
    commit_batch(backup, proposal)
    backup.mark_assigned(proposal.batch)
    receive(backup, 1, new_view())
    slot = backup.log[2]
    assert not (slot.pre_prepare or slot.prepares or slot.commits or slot.prepared or slot.committed or backup.assigned)
    assert (slot.last_prepared, slot.pre_prepared) == (proposal, {proposal.digest: 0})


def test_q_has_the_latest_view_of_a_batch_and_p_only_what_prepared() -> None:
    backup = idle_agent(3)
    receive(backup, 0, pre_prepare())
    receive(backup, 1, new_view())
    receive(backup, 1, pre_prepare(view=1))
    backup.start_view_change(2)
    change = backup.own_view_change
    assert (change.prepared, change.pre_prepared) == ((), (m.PrePrepared(1, 1, pre_prepare().digest),))


def test_a_view_change_may_report_only_earlier_views_and_numbers_above_its_checkpoint() -> None:
    params, digest = idle_agent(0).params, bytes(32)
    change = m.ViewChange(2, 10, (m.StoredCheckpoint(10, digest),), (), (), 0)
    entries = [m.PrePrepared(11, 1, digest), m.PrePrepared(10, 1, digest), m.PrePrepared(11, 2, digest)]
    assert [is_consistent(change.but(pre_prepared=(entry,)), params) for entry in entries] == [True, False, False]
    assert not is_consistent(change.but(stable=20), params)
    assert not is_consistent(change.but(prepared=(pre_prepare(11),)), params)


def test_a_new_view_keeps_early_votes_and_later_view_changes() -> None:
    backup, digest = idle_agent(3), bytes(32)
    votes = m.Prepare(0, 1, digest, 2), m.Prepare(1, 2, digest, 2), m.Commit(1, 3, digest, 2)
    for message in (*votes, view_change(0, 2)):
        receive(backup, 2, message)
    backup.start_view_change(1)
    receive(backup, 1, new_view())
    assert (list(backup.log), list(backup.view_changes)) == ([2, 3], [0])


def test_view_changes_for_its_own_view_do_not_count_towards_joining_a_later_one() -> None:
    backup = idle_agent(3)
    backup.start_view_change(1)
    receive(backup, 0, view_change(0, 2))
    assert (backup.view, backup.view_change_attempts) == (1, 1)


def test_a_view_change_with_a_request_of_no_client_is_invalid() -> None:
    backup = idle_agent(3)
    for client in (CLIENT, 2):
        batch = (request(client=client),)
        p, q = m.PrePrepare(0, 1, digest_of(batch), batch, 0), m.PrePrepared(1, 0, digest_of(batch))
        assert backup.is_valid_view_change(view_change(0).but(prepared=(p,), pre_prepared=(q,))) == (client == CLIENT)


def test_a_limited_number_of_pre_prepares_wait_for_their_new_view() -> None:
    backup = idle_agent(3)
    early = [pre_prepare(seq, view=1) for seq in range(1, MAX_EARLY_PRE_PREPARES + 2)]
    for message in early:
        receive(backup, 1, message)
    assert backup.early_pre_prepares == early[:-1]


def test_a_new_view_does_not_reopen_a_sequence_number_below_the_stable_checkpoint() -> None:
    backup = idle_agent(3, checkpoint_interval=1)
    proposal = pre_prepare()
    commit_batch(backup, proposal)
    for other in (0, 1):
        receive(backup, other, m.Checkpoint(1, backup.snapshots[1].digest(), other))
    log = {"prepared": (proposal,), "pre_prepared": (m.PrePrepared(1, 0, proposal.digest),)}
    changes = tuple([view_change(other).but(**log) for other in (0, 1, 2)])
    assert receive(backup, 1, m.NewView(1, changes, (pre_prepare(view=1),), 1)) == []
    assert (backup.view, backup.last_stable, backup.log) == (1, 1, {})


def test_a_new_view_gives_pending_requests_a_whole_timeout() -> None:
    backup = idle_agent(3, timeout=1)
    receive_all(backup, request())
    set_time(backup, 100)
    receive_all(backup, new_view())
    assert (timer_delay(backup, "progress"), timer_delay(backup, "retry")) == (SECOND, SECOND // 2)


def test_a_new_view_without_work_stops_all_timers() -> None:
    backup = idle_agent(3)
    receive_all(backup, view_change(0), view_change(2))
    assert set(backup.ctx.timers) == {"new view", "retry"}
    receive_all(backup, new_view())
    assert not backup.ctx.timers


def test_a_new_primary_does_not_wait_for_its_own_new_view() -> None:
    primary = idle_agent(1)
    assert types_of(receive_all(primary, view_change(0), view_change(2))) == [m.ViewChange] * 3 + [m.NewView] * 3
    assert not primary.ctx.timers


def test_the_new_view_timer_runs_from_the_quorum_and_again_after_a_restart() -> None:
    backup = idle_agent(3, timeout=1)
    receive_all(backup, view_change(0), view_change(2))
    backup = restarted(backup)
    set_time(backup, 100)
    receive_all(backup, view_change(1))
    assert timer_delay(backup, "new view") == SECOND - 100


def test_the_timeout_stops_doubling_at_a_limit() -> None:
    backup = idle_agent(3, timeout=1)
    for view in range(1, 4 * (MAX_TIMEOUT_DOUBLINGS + 2), 4):
        receive_all(backup, view_change(0, view), view_change(2, view))
    assert timer_delay(backup, "new view") == SECOND * 2**MAX_TIMEOUT_DOUBLINGS


def test_catching_up_during_a_view_change_does_not_reset_the_timeout() -> None:
    backup = idle_agent(3, timeout=1)
    receive_all(backup, view_change(0), view_change(1))
    claim_batch(backup, 1)
    receive_all(backup, view_change(0, 2), view_change(1, 2))
    assert timer_delay(backup, "new view") == 2 * SECOND


def test_a_view_change_reports_whether_it_follows_others_or_a_timeout() -> None:
    backup = idle_agent(3)
    receive_all(backup, view_change(0), view_change(1))
    expire(backup, "new view")
    assert notes_of(backup, notes.WantsView) == [notes.WantsView(1, 0, True), notes.WantsView(2, 1, False)]


def test_a_replicas_first_view_change_for_a_view_stands_and_a_late_one_is_dropped() -> None:
    primary = idle_agent(1)
    second = view_change(0).but(checkpoints=(m.StoredCheckpoint(10, bytes(32)),))
    assert receive_all(primary, view_change(0), second, view_change(2))[-1] == new_view()
    receive_all(primary, view_change(3))
    assert not primary.view_changes


def test_a_new_view_contains_only_view_changes_for_its_view() -> None:
    primary = idle_agent(1)
    assert m.NewView not in types_of(receive_all(primary, view_change(3, 2), view_change(0)))
    assert receive_all(primary, view_change(2)) == [new_view()] * 3


def test_a_new_primary_waits_for_more_view_changes_if_a_quorum_does_not_decide() -> None:
    primary = idle_agent(1)
    assert m.NewView not in types_of(receive_all(primary, new_view_with(pre_prepare()).changes[0], view_change(2)))
    assert types_of(receive_all(primary, view_change(3))) == [m.NewView] * 3


def test_a_new_primary_proposes_a_carried_over_request_once_and_continues_after_it() -> None:
    primary, carried = idle_agent(1), new_view_with(pre_prepare())
    assert receive_all(primary, carried.changes[0], carried.changes[2])[-1].pre_prepares == carried.pre_prepares
    assert receive_all(primary, request(1), request(2)) == [pre_prepare(2, view=1)] * 3


def test_a_restarted_primary_proposes_a_request_that_was_assigned_only_in_an_earlier_view() -> None:
    primary = idle_agent(1)
    receive_all(primary, pre_prepare())
    primary = restarted(primary)
    receive_all(primary, view_change(0), view_change(2))
    assert receive_all(restarted(primary), request()) == [pre_prepare(view=1)] * 3


def test_a_backup_votes_again_for_an_executed_batch_that_a_new_view_carries_over() -> None:
    backup = backup_after(1)
    assert receive_all(backup, new_view_with(pre_prepare())) == [m.Prepare(1, 1, pre_prepare().digest, 2)] * 3
    assert "retry" in backup.ctx.timers
    assert expire(backup, "retry") == [m.Status(1, False, 0, 1, 0, 2)] * 3


@pytest.mark.parametrize(
    "extra",
    [view_change(CLIENT), view_change(3).but(stable=10), view_change(2), view_change(3, 2)],
    ids=["of a client", "inconsistent", "repeated", "another view"],
)
def test_one_invalid_view_change_beyond_the_quorum_invalidates_a_new_view(extra: m.ViewChange) -> None:
    backup = idle_agent(3)
    receive_all(backup, new_view().but(changes=(*new_view().changes, extra)))
    assert backup.view == 0


def test_a_new_view_forgets_sequence_numbers_that_it_does_not_carry_over() -> None:
    backup = idle_agent(3)
    receive_all(backup, m.Prepare(0, 5, bytes(32), 1), m.Prepare(0, 5, bytes(32), 2), new_view())
    assert not backup.ctx.timers


def test_the_first_replica_is_the_primary_again_after_the_last() -> None:
    assert m.NewView in types_of(receive_all(idle_agent(0), view_change(1, 4), view_change(2, 4)))


def test_a_replica_that_awaits_a_view_ignores_the_new_view_of_an_earlier_one() -> None:
    backup = idle_agent(3)
    receive_all(backup, view_change(0, 2), view_change(1, 2), new_view(1))
    assert (backup.view, backup.view_pending) == (2, True)


def test_a_carried_over_batch_keeps_its_number_after_a_checkpoint() -> None:
    proposal = pre_prepare(11)
    log = (m.StoredCheckpoint(10, bytes(32)),), (proposal,), (m.PrePrepared(11, 0, proposal.digest),)
    sent = receive_all(idle_agent(1), *[m.ViewChange(1, 10, *log, other) for other in (0, 2)])
    assert sent[-1].pre_prepares == (pre_prepare(11, view=1),)


def test_a_carried_over_batch_with_requests_out_of_order_assigns_them_all() -> None:
    batch = (request(2), request(1))
    first, _, third = new_view_with(m.PrePrepare(0, 1, digest_of(batch), batch, 0)).changes
    primary = idle_agent(1, batch=2)
    receive_all(primary, first, third)
    assert primary.pending_requests and not primary.unassigned


def test_a_former_primary_acts_as_a_backup() -> None:
    backup = idle_agent(0)
    assert m.NewView not in types_of(receive_all(backup, view_change(1, 2), view_change(2, 2)))
    assert receive_all(backup, new_view(2).but(replica=1), request()) == []
    assert receive_all(backup, new_view(2), pre_prepare(view=2).but(replica=1)) == []
    sent = receive_all(backup, pre_prepare(view=2), m.Prepare(2, 1, pre_prepare().digest, 1))
    assert types_of(sent) == [m.Prepare] * 3 + [m.Commit] * 3


def test_a_view_change_is_consistent_whatever_the_order_in_which_batches_arrived() -> None:
    for timestamps in ((2, 3), (3, 2)):
        backup = idle_agent(3)
        receive_all(
            backup, pre_prepare(2, 0, timestamps[0]), pre_prepare(1), new_view(), pre_prepare(2, 1, timestamps[1])
        )
        assert is_consistent(expire(backup, "progress")[0], backup.params)


def test_a_new_view_may_have_more_than_a_quorum_but_may_not_omit_a_prepared_batch() -> None:
    backup, carried = idle_agent(3), new_view_with(pre_prepare())
    receive_all(backup, carried.but(pre_prepares=()))
    assert backup.view == 0
    receive_all(backup, carried.but(changes=(*carried.changes, view_change(3))))
    assert backup.view == 1


def test_view_changes_for_an_earlier_view_justify_no_later_one() -> None:
    primary, backup = idle_agent(2), idle_agent(3)
    receive_all(primary, view_change(0), view_change(1))
    assert m.NewView not in types_of(expire(primary, "new view"))
    receive_all(primary, view_change(3, 3))
    receive_all(backup, new_view(2).but(changes=new_view(1).changes))
    assert (primary.view, backup.view) == (2, 0)
