"""Status messages, claims of commits, and state transfer."""

import pytest

from engine.declarations.misbehaviour import world_of
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.replica import RETRANSMIT_WINDOW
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


def test_a_status_is_sent_only_after_a_retry_period_without_progress() -> None:
    backup = idle_agent(2)
    receive(backup, CLIENT + 1, request(client=CLIENT + 1))
    commit_batch(backup, pre_prepare())
    assert expire(backup, "retry") == []
    assert types_of(expire(backup, "retry")) == [m.Status] * 3


def test_a_view_change_is_resent_only_to_replicas_that_have_not_sent_theirs() -> None:
    backup = idle_agent(2)
    backup.start_view_change(1)
    receive(backup, 0, view_change(0))
    assert [to for to, message in sent_during(backup, backup.retry) if isinstance(message, m.ViewChange)] == [1, 3]


@pytest.mark.parametrize(("view", "is_changing", "replies"), [(0, False, 1), (1, True, 1), (1, False, 0), (2, True, 0)])
def test_the_new_view_goes_to_a_replica_that_lacks_it(view: int, is_changing: bool, replies: int) -> None:
    backup = idle_agent(2)
    receive(backup, 1, new_view())
    assert receive(backup, 3, m.Status(view, is_changing, 0, 0, 0, 3)) == [new_view()] * replies


def test_only_missing_batches_and_votes_that_were_cast_are_retransmitted() -> None:
    backup = idle_agent(2)
    for seq in (1, 2):
        commit_batch(backup, pre_prepare(seq))
    receive(backup, 0, pre_prepare(3))
    sent = [(type(message), message.seq) for message in receive(backup, 3, m.Status(0, False, 0, 1, 1, 3))]
    assert sent == [(m.Committed, 2), (m.Prepare, 2), (m.Commit, 2), (m.Prepare, 3)]


def test_a_batch_is_executed_on_f_plus_one_matching_claims() -> None:
    backup = idle_agent(2)
    for sender, timestamp, executed in ((0, 1, 0), (0, 1, 0), (1, 2, 0), (3, 1, 1)):
        receive(backup, sender, m.Committed(1, 0, (request(timestamp),), sender))
        assert backup.last_executed == executed


def test_only_claims_within_the_window_are_stored() -> None:
    backup = idle_agent(2)
    for seq in (0, RETRANSMIT_WINDOW, RETRANSMIT_WINDOW + 1):
        receive(backup, 0, m.Committed(seq, 0, (), 0))
    assert list(backup.commit_claims) == [RETRANSMIT_WINDOW]


def test_a_fetch_of_a_discarded_checkpoint_gets_the_stable_one() -> None:
    backup = idle_agent(2, checkpoint_interval=1)
    for seq in (1, 2):
        commit_batch(backup, pre_prepare(seq))
    backup.mark_stable(2)
    assert [state.snapshot.seq for state in receive(backup, 3, m.Fetch(1, 3))] == [2]


def test_a_state_never_takes_a_replica_back() -> None:
    backup = idle_agent(2, checkpoint_interval=2)
    for seq in (1, 2, 3):
        commit_batch(backup, pre_prepare(seq))
    receive(backup, 0, m.Checkpoint(2, backup.snapshots[2].digest(), 0))
    receive(backup, 0, m.State(backup.snapshots[2], 0))
    assert backup.last_executed == 3


def test_an_executed_batch_lacks_votes_again_once_it_pre_prepares_in_a_new_view() -> None:
    backup = idle_agent(2)
    commit_batch(backup, pre_prepare())
    receive(backup, 1, new_view())
    assert not backup.is_missing_votes()
    receive(backup, 1, pre_prepare(view=1))
    assert backup.is_missing_votes()


def test_a_restarted_replica_keeps_its_votes_and_asks_for_what_it_missed() -> None:
    backup = idle_agent(2)
    receive(backup, 0, pre_prepare())
    backup = restarted(backup)
    assert backup.catching_up and not backup.pending_requests and "retry" in backup.ctx.timers
    assert receive(backup, 0, pre_prepare(timestamp=2)) == []


def test_a_replica_that_lacks_only_votes_sends_a_status_with_its_last_complete_number() -> None:
    backup = idle_agent(2)
    commit_batch(backup, pre_prepare())
    for sender in (1, 3):
        receive(backup, sender, m.Prepare(0, 2, bytes(32), sender))
    expire(backup, "retry")
    assert set(expire(backup, "retry")) == {m.Status(0, False, 0, 1, 1, 2)}


def test_a_replica_that_changes_its_view_gets_all_batches_but_no_votes() -> None:
    backup = idle_agent(2)
    commit_batch(backup, pre_prepare())
    assert types_of(receive(backup, 3, m.Status(0, True, 0, 0, 0, 3))) == [m.Committed]


def test_a_replica_asks_for_more_after_a_whole_window_of_claims() -> None:
    backup, asked = idle_agent(2, checkpoint_interval=0), []
    for seq in range(1, RETRANSMIT_WINDOW + 2):
        asked += [
            sent.executed for sender in (0, 1) for sent in receive(backup, sender, m.Committed(seq, 0, (), sender))
        ]
    assert asked == [RETRANSMIT_WINDOW] * 3


def test_an_installed_state_ends_the_wait_for_the_requests_that_it_covers() -> None:
    source, backup = idle_agent(1, checkpoint_interval=1), idle_agent(2, checkpoint_interval=1)
    commit_batch(source, pre_prepare())
    snapshot = source.snapshots[1]
    receive(backup, CLIENT, request())
    for sender in (0, 1):
        receive(backup, sender, m.Checkpoint(1, snapshot.digest(), sender))
    receive(backup, 1, m.State(snapshot, 1))
    assert (backup.head, backup.last_stable, backup.pending_requests) == (source.head, 1, {})
    assert "progress" not in backup.ctx.timers


def test_claims_of_an_oversized_batch_are_rejected() -> None:
    backup = idle_agent(3, batch=1)
    for batch, executed in (((request(1), request(2)), 0), ((request(1),), 1)):
        for other in (0, 1):
            receive(backup, other, m.Committed(1, 0, batch, other))
        assert backup.last_executed == executed


def test_a_replica_outside_the_group_does_not_catch_up_after_a_restart() -> None:
    sim = world_of(idle_agent(0))
    sim.apply("join replica")
    outsider = restarted(sim.agents[-1])
    assert not outsider.is_member and not outsider.ctx.timers and sim.messages["sent"] == 0


def test_a_replica_does_not_fetch_a_checkpoint_that_it_has_reached_since() -> None:
    ahead, backup = (idle_agent(number, checkpoint_interval=1) for number in (1, 3))
    commit_batch(ahead, pre_prepare())
    digest = ahead.snapshots[1].digest()
    for other in (0, 1):
        receive(backup, other, m.Checkpoint(1, digest, other))
    assert m.Fetch in types_of(expire(backup, "retry"))
    commit_batch(backup, pre_prepare())
    assert sent_during(backup, backup.fetch_state) == []


def test_a_restarted_replica_asks_until_a_retry_period_brings_no_batch() -> None:
    backup = restarted(idle_agent(2))
    assert world_of(backup).messages["sent"] == 3
    claim_batch(backup, 1)
    assert [len(expire(backup, "retry")) for _ in range(3)] == [3, 3, 0]
    assert not backup.ctx.timers


def test_a_replica_that_has_seen_a_later_view_asks_for_it_even_after_another_new_view() -> None:
    backup = idle_agent(3)
    for message in (m.Commit(2, 1, bytes(32), 0), new_view(1)):
        receive_all(backup, message)
        assert "retry" in backup.ctx.timers
    assert types_of(expire(backup, "retry")) == [m.Status] * 3


def test_a_view_change_is_resent_to_replicas_in_earlier_views_until_the_new_view() -> None:
    backup = idle_agent(3)
    receive_all(backup, request(), view_change(0), view_change(1))
    expire(backup, "new view")
    expire(backup, "retry")
    assert expire(backup, "retry").count(view_change(3, 2)) == 3
    assert receive_all(backup, m.Status(0, False, 0, 0, 0, 2)) == [view_change(3, 2)]
    receive_all(backup, new_view(2))
    assert types_of(expire(backup, "retry")) == [m.Status] * 3


def test_a_replica_does_not_answer_its_own_replayed_requests() -> None:
    backup = backup_after(1, checkpoint_interval=1)
    assert receive(backup, 0, m.Status(0, False, 0, 0, 0, 2)) == receive(backup, 0, m.Fetch(1, 2)) == []


def test_only_checkpoints_above_the_senders_stable_one_are_retransmitted() -> None:
    backup = backup_after(2, checkpoint_interval=1)
    assert receive_all(backup, m.Status(0, False, 1, 2, 2, 3)) == [m.Checkpoint(2, backup.snapshots[2].digest(), 2)]


def test_retransmission_covers_one_window_after_the_stable_checkpoint(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pbft.protocol.replica.RETRANSMIT_WINDOW", 2)
    backup = backup_after(7, checkpoint_interval=4)
    report_checkpoint(backup, backup.snapshots[4])
    sent = receive_all(backup, m.Status(0, False, 0, 0, 0, 3))
    for kind in (m.Committed, m.Prepare, m.Commit):
        assert [message.seq for message in sent if type(message) is kind] == [5, 6]


def test_votes_are_retransmitted_beyond_gaps_and_only_within_the_view() -> None:
    backup = idle_agent(2)
    receive_all(backup, pre_prepare(4), pre_prepare(3), m.Prepare(0, 3, bytes(32), 1), m.Prepare(0, 3, bytes(32), 3))
    receive_all(backup, m.Commit(0, 2, bytes(32), 1))
    assert [sent.seq for sent in receive_all(backup, m.Status(0, False, 0, 0, 0, 3))] == [3, 4]
    assert receive_all(backup, m.Status(1, False, 0, 0, 0, 3)) == []


def test_the_primary_retransmits_its_pre_prepare() -> None:
    primary = idle_agent(0)
    receive_all(primary, request())
    assert receive_all(primary, m.Status(0, False, 0, 0, 0, 3)) == [pre_prepare()]


def test_a_claimed_batch_takes_its_view_from_a_matching_claim() -> None:
    backup = idle_agent(2)
    receive_all(backup, m.Committed(1, 7, (), 3))
    claim_batch(backup, 1)
    assert backup.chain[0].view == 0


def test_a_claimed_batch_needs_no_votes_unless_it_pre_prepares_here() -> None:
    backup = idle_agent(2)
    receive_all(backup, m.Commit(0, 2, bytes(32), 1), pre_prepare(4))
    for seq in (1, 2, 3):
        claim_batch(backup, seq)
    expire(backup, "retry")
    assert expire(backup, "retry")[0].settled == 3
    receive_all(backup, pre_prepare(3))
    expire(backup, "retry")
    assert expire(backup, "retry")[0].settled == 2


def test_a_later_pre_prepare_does_not_hide_the_missing_votes_of_an_executed_batch() -> None:
    backup = backup_after(1)
    receive_all(backup, new_view_with(pre_prepare()), pre_prepare(2, view=1))
    assert expire(backup, "retry")[0].settled == 0


def test_the_window_of_claims_moves_with_execution(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pbft.protocol.replica.RETRANSMIT_WINDOW", 1)
    assert m.Reply in types_of(claim_batch(backup_after(1), 2))


def test_a_retransmitted_new_view_keeps_the_signature_of_its_primary() -> None:
    replicas = world_of(idle_agent(0, authentication="mac")).agents
    changes = [replicas[other].with_authentication(view_change(other)) for other in (0, 2)]
    signed = receive_all(replicas[1], *changes)[-1]
    status = replicas[3].with_authentication(m.Status(0, False, 0, 0, 0, 3))
    assert receive_all(replicas[2], signed, status) == [signed]


def test_an_installed_state_that_is_not_stable_is_not_fetched_again_and_supplies_no_earlier_batches() -> None:
    backup, snapshot = idle_agent(2, f=2, checkpoint_interval=1), snapshot_at(1)
    receive_all(backup, *[m.Checkpoint(1, snapshot.digest(), other) for other in (0, 1, 3)], m.State(snapshot, 0))
    assert m.Fetch not in types_of(expire(backup, "retry"))
    receive_all(backup, *[m.Committed(2, 0, (), other) for other in (0, 1, 3)])
    assert m.Committed not in types_of(receive_all(backup, m.Status(0, False, 0, 0, 0, 3)))
