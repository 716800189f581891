"""When a checkpoint becomes stable, and when a replica fetches one."""

from engine.protocols.replicated import Snapshot
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.replica import MAX_CHECKPOINTS_PER_REPLICA
from tests.scenarios.pbft.support import (
    backup_after,
    claim_batch,
    commit_batch,
    idle_agent,
    new_view,
    new_view_with,
    pre_prepare,
    receive_all,
    rejections,
    report_checkpoint,
    request,
    snapshot_at,
    view_change,
)
from tests.support.handlers import (
    expire,
    receive,
    restarted,
    sent_during,
    types_of,
)


def test_a_checkpoint_is_stable_with_a_quorum_of_matching_reports() -> None:
    backup = idle_agent(2, checkpoint_interval=2)
    for seq in (1, 2, 3):
        commit_batch(backup, pre_prepare(seq))
    digest = backup.snapshots[2].digest()
    receive(backup, 0, m.Checkpoint(2, digest, 0))
    receive(backup, 1, m.Checkpoint(2, bytes(32), 1))
    assert backup.last_stable == 0
    receive(backup, 3, m.Checkpoint(2, digest, 3))
    assert (backup.last_stable, list(backup.log), list(backup.snapshots), backup.checkpoints) == (2, [3], [2], {})


def test_a_quorum_for_another_state_makes_no_checkpoint_stable() -> None:
    backup = idle_agent(2, checkpoint_interval=1)
    commit_batch(backup, pre_prepare())
    for other in backup.others:
        receive(backup, other, m.Checkpoint(1, bytes(32), other))
    assert backup.last_stable == 0


def test_the_fetch_target_is_the_latest_checkpoint_with_f_plus_one_reports() -> None:
    backup = idle_agent(2)
    for seq, senders in ((20, (0, 1)), (10, (0, 1)), (30, (0,)), (35, (0, 1))):
        for sender in senders:
            assert receive(backup, sender, m.Checkpoint(seq, bytes(32), sender)) == []  # it has not stalled
    assert backup.fetch_target == (20, bytes(32))


def test_a_stalled_replica_fetches_at_once_and_then_from_another_source() -> None:
    backup = idle_agent(2)
    backup.send_status()
    receive(backup, 0, m.Checkpoint(10, bytes(32), 0))
    first = sent_during(backup, backup.on_message, 1, m.Checkpoint(10, bytes(32), 1))
    assert sorted(first + sent_during(backup, backup.fetch_state)) == [(0, m.Fetch(10, 2)), (1, m.Fetch(10, 2))]


def test_without_checkpoints_the_high_watermark_follows_execution() -> None:
    backup = idle_agent(2, checkpoint_interval=0)
    commit_batch(backup, pre_prepare())
    assert backup.high_watermark == 1 + backup.params.log_size


def test_a_replica_multicasts_a_checkpoint_after_each_interval() -> None:
    backup = idle_agent(2, checkpoint_interval=2)
    assert [types_of(commit_batch(backup, pre_prepare(seq))).count(m.Checkpoint) for seq in (1, 2, 3, 4)] == [
        0,
        3,
        0,
        3,
    ]


def test_a_stable_checkpoint_moves_both_watermarks_and_discards_earlier_checkpoints() -> None:
    backup = backup_after(2, checkpoint_interval=1)
    for _ in range(2):
        report_checkpoint(backup, backup.snapshots[2])
    assert (list(backup.snapshots), backup.checkpoints) == ([2], {})
    assert [seq for seq in (2, 3, 18, 19) if receive_all(backup, pre_prepare(seq))] == [3, 18]


def test_a_stable_checkpoint_keeps_the_blocks_of_two_intervals_and_those_for_display(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pbft.protocol.replica.RETAINED_BLOCKS", 1)
    backup = backup_after(9, checkpoint_interval=3)
    report_checkpoint(backup, backup.snapshots[9])
    assert [entry.block.seq for entry in backup.chain] == list(range(3, 10))


def test_only_the_latest_checkpoint_messages_of_a_replica_are_kept() -> None:
    backup = idle_agent(2, checkpoint_interval=1)
    numbers = range(1, MAX_CHECKPOINTS_PER_REPLICA + 2)
    receive_all(backup, *[m.Checkpoint(seq, bytes(32), 0) for seq in numbers])
    assert list(backup.checkpoints) == list(numbers[1:])


def test_without_checkpoints_the_high_watermark_covers_the_batches_of_a_new_view() -> None:
    backup = idle_agent(3, checkpoint_interval=0)
    assert backup.high_watermark == backup.params.log_size
    receive_all(backup, new_view_with(pre_prepare()))
    assert backup.high_watermark == 1 + backup.params.log_size


def test_a_later_checkpoint_replaces_the_fetch_target_and_a_further_report_fetches_nothing() -> None:
    backup = restarted(idle_agent(2))
    for seq in (10, 20):
        assert receive_all(backup, *[m.Checkpoint(seq, bytes(32), other) for other in (0, 1, 3)]) == [m.Fetch(seq, 2)]


def test_a_replica_behind_a_checkpoint_retries_until_that_is_stable() -> None:
    backup, snapshot = idle_agent(2, checkpoint_interval=1), snapshot_at(1)
    report_checkpoint(backup, snapshot)
    assert "retry" in backup.ctx.timers
    receive_all(backup, m.State(snapshot, 0))
    assert expire(backup, "retry") == [] and not backup.ctx.timers


def test_a_state_needs_f_plus_one_reports_of_its_digest() -> None:
    backup, snapshot = idle_agent(2, checkpoint_interval=1), snapshot_at(1)
    receive_all(backup, m.Checkpoint(1, snapshot.digest(), 0), m.State(snapshot, 0))
    assert (backup.last_executed, rejections(backup)) == (0, 1)


def test_a_certified_state_below_the_fetch_target_is_installed_once() -> None:
    backup, snapshot = idle_agent(2, checkpoint_interval=1), snapshot_at(1)
    report_checkpoint(backup, snapshot_at(2))
    report_checkpoint(backup, snapshot)
    assert types_of(receive_all(backup, m.State(snapshot, 0))) == [m.Checkpoint] * 3 + [m.Status] * 3
    assert receive_all(backup, m.State(snapshot, 1)) == [] and rejections(backup) == 0


def test_execution_continues_after_an_installed_state() -> None:
    backup, snapshot = backup_after(1, checkpoint_interval=4), snapshot_at(4)
    claim_batch(backup, 3)
    commit_batch(backup, pre_prepare(5))
    claim_batch(backup, 6)
    commit_batch(backup, pre_prepare(7))
    report_checkpoint(backup, snapshot)
    receive_all(backup, m.State(snapshot, 0))
    assert [(entry.block.seq, entry.by_votes) for entry in backup.chain] == [(5, True), (6, False), (7, True)]
    assert not backup.commit_claims


def test_a_fetch_gets_a_stored_checkpoint_even_before_it_is_stable() -> None:
    backup = backup_after(1, checkpoint_interval=1)
    assert receive_all(backup, m.Fetch(1, 3), m.Fetch(2, 3)) == [m.State(backup.snapshots[1], 2)]


def new_view_from(snapshot: Snapshot) -> m.NewView:
    """Return a new-view in which replicas 0 and 1 store `snapshot`."""
    stored = (m.StoredCheckpoint(snapshot.seq, snapshot.digest()),)
    return new_view().but(changes=(*[view_change(other).but(checkpoints=stored) for other in (0, 1)], view_change(3)))


def test_the_checkpoints_in_a_new_view_count_as_reports() -> None:
    backup = backup_after(1, checkpoint_interval=1)
    receive_all(backup, new_view_from(backup.snapshots[1]))
    assert backup.last_stable == 1


def test_a_new_primary_numbers_requests_after_the_checkpoint() -> None:
    primary, stored = idle_agent(1), (m.StoredCheckpoint(10, bytes(32)),)
    receive_all(primary, *[view_change(other).but(checkpoints=stored) for other in (0, 2)])
    assert receive_all(primary, request())[0].seq == 11


def test_the_state_of_a_new_view_is_installed_although_a_replica_reported_another_digest() -> None:
    backup, snapshot = idle_agent(2, checkpoint_interval=1), snapshot_at(2)
    false_report = m.Checkpoint(2, bytes(32), 0)
    receive_all(backup, false_report, new_view_from(snapshot), false_report, m.State(snapshot, 1))
    assert (backup.last_executed, backup.last_stable) == (2, 0)


def test_a_checkpoint_that_a_state_transfer_skipped_does_not_become_stable() -> None:
    backup, snapshot = idle_agent(2, f=2, checkpoint_interval=1), snapshot_at(2)
    receive_all(backup, *[m.Checkpoint(2, snapshot.digest(), other) for other in (0, 1, 3)], m.State(snapshot, 0))
    receive_all(backup, *[m.Checkpoint(1, bytes(32), other) for other in backup.others])
    assert (backup.last_executed, backup.last_stable) == (2, 0)


def test_messages_below_the_stable_checkpoint_are_ignored() -> None:
    backup = backup_after(2, checkpoint_interval=1)
    old = backup.snapshots[1]
    report_checkpoint(backup, backup.snapshots[2])
    late = pre_prepare(), m.Commit(0, 1, bytes(32), 0), m.Committed(1, 0, (), 0), m.State(old, 0)
    assert report_checkpoint(backup, old) == receive_all(backup, *late, new_view_with(pre_prepare())) == []
    assert not (backup.log or backup.checkpoints or backup.commit_claims or rejections(backup))


def test_the_last_replica_to_reach_a_checkpoint_makes_it_stable_at_once() -> None:
    backup, digest = idle_agent(2, checkpoint_interval=1), snapshot_at(1).digest()
    receive_all(backup, *[m.Checkpoint(1, digest, other) for other in backup.others])
    commit_batch(backup, pre_prepare())
    assert backup.last_stable == 1


def test_a_stable_checkpoint_keeps_later_ones() -> None:
    backup = backup_after(2, checkpoint_interval=1)
    report_checkpoint(backup, backup.snapshots[1])
    assert types_of(receive_all(backup, m.Fetch(2, 0))) == [m.State]


def test_a_state_that_nobody_has_reported_is_rejected() -> None:
    backup = idle_agent(2, checkpoint_interval=1)
    assert receive_all(backup, m.State(snapshot_at(1), 0)) == [] and backup.last_executed == 0


def test_fewer_than_f_replicas_start_no_fetch_and_no_view_change() -> None:
    backup = restarted(idle_agent(2, f=2))
    assert receive_all(backup, m.Checkpoint(10, bytes(32), 0), view_change(0)) == []
