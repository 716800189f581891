"""When a checkpoint becomes stable, and when a replica fetches one."""

from __future__ import annotations

from scenarios.pbft import messages as m
from tests.scenarios.pbft.support import commit_batch, idle_agent, pre_prepare
from tests.support.handlers import receive, sent_during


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
