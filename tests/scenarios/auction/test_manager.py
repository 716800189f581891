"""A manager's takeover, restart and replication."""

from __future__ import annotations

import pytest

from engine.base.duration import SECOND
from scenarios.auction import messages, notes, replication
from scenarios.auction.payment import payment_mac
from scenarios.auction.records import TaskRecord
from tests.scenarios.auction.support import MANAGER, TASK, announced_task, awarded_task, idle_agent, ids_of
from tests.support.handlers import expire, notes_of, receive, restarted, sent_during, set_time, timer_delay, types_of


def new_leader():
    standby = idle_agent("s-1")
    standby.tasks["x"] = TaskRecord(TASK)
    set_time(standby, standby.election_timeout)
    expire(standby, ("watch", ""))
    receive(standby, MANAGER, messages.Grant(0, 2, standby.claimed_at))
    return standby, standby.tasks["x"], standby.ctx.peers("contractor")


def update_of(state: str, winner: int, term: int = 1, *, paid: bool = False) -> messages.Update:
    return messages.Update(0, term, (messages.Entry(TASK, state, 1, winner, 0.5, 1.0, paid),), number=4)


def test_a_manager_restarts_as_a_stale_standby() -> None:
    manager = restarted(announced_task()[0])
    assert (manager.acting, manager.stale, manager.tasks["x"].state) == (False, True, "waiting")


def test_an_old_task_waits_until_the_predecessors_leases_have_expired() -> None:
    leader, record, _ = new_leader()
    assert record.state == "waiting"
    assert timer_delay(leader, ("announce", "x")) == leader.leases.length + leader.params.reply_timeout


def test_contractors_are_asked_again_until_they_report_in_this_term() -> None:
    leader, _, (first, second) = new_leader()
    receive(leader, first, messages.Holding(0, 2, (), ()))
    receive(leader, second, messages.Holding(0, 1, (), ()))
    assert sent_during(leader, leader.ask_contractors) == [(second, messages.Takeover(0, 2))]


def test_a_reported_job_is_adopted_under_a_lease() -> None:
    leader, record, (first, _) = new_leader()
    receive(leader, first, messages.Holding(0, 2, (("x", 1, 0.5),), ()))
    assert record.state == "awarded" and leader.leases.holder("x", leader.ctx.steady) == first
    assert ("announce", "x") not in leader.ctx.timers


def test_a_task_that_the_other_manager_paid_for_is_not_paid_again() -> None:
    leader, record, (first, second) = new_leader()
    holding = messages.Holding(0, 2, (), (), (("x", 1, 0.5, payment_mac(leader, "x", first, 1, 0.5)),))
    receive(leader, second, holding)
    assert not record.paid
    receive(leader, first, holding)
    assert receive(leader, leader.partner, messages.Copied(0, leader.update_number)) == []
    assert (record.state, record.paid, notes_of(leader, notes.Paid)) == ("done", True, [])


def test_payment_waits_for_the_partners_confirmation_of_the_latest_update() -> None:
    manager, record, (winner, _) = awarded_task()
    assert types_of(receive(manager, winner, messages.Result("x", 0, record.round))) == [messages.Update]
    assert receive(manager, manager.partner, messages.Copied(0, manager.update_number - 1)) == []
    assert receive(manager, winner, messages.Copied(0, manager.update_number)) == []
    assert types_of(receive(manager, manager.partner, messages.Copied(0, manager.update_number))) == [messages.Payment]
    assert types_of(receive(manager, winner, messages.Result("x", 0, record.round))) == [messages.Payment]
    assert len(notes_of(manager, notes.Paid)) == 1


def test_a_manager_without_its_lease_does_not_pay() -> None:
    manager, record, (winner, _) = awarded_task()
    receive(manager, winner, messages.Result("x", 0, record.round))
    manager.lease_expiry = 0
    assert receive(manager, manager.partner, messages.Copied(0, manager.update_number)) == []


@pytest.mark.parametrize("delay", [0, 1])
def test_a_manager_pays_alone_after_two_leases_of_silence(delay: int) -> None:
    manager, record, (winner, _) = awarded_task()
    receive(manager, winner, messages.Result("x", 0, record.round))
    set_time(manager, 2 * manager.leadership_lease + delay)
    assert types_of(expire(manager, replication.COPY_TIMER)) == [messages.Payment] * delay


def test_a_standby_copies_only_valid_and_current_updates_of_its_partner() -> None:
    standby = idle_agent("s-1")
    (contractor,), standby.promised[0] = ids_of(standby, "c-01"), 2
    set_time(standby, SECOND)
    assert receive(standby, MANAGER, update_of("awarded", contractor, term=1)) == []
    assert receive(standby, contractor, update_of("awarded", contractor, term=2)) == []
    assert receive(standby, MANAGER, update_of("awarded", -1, term=2)) == []
    assert receive(standby, MANAGER, update_of("awarded", contractor, term=2)) == [messages.Copied(0, 4)]


def test_a_standby_keeps_a_more_advanced_record() -> None:
    standby = idle_agent("s-1")
    first, second = standby.ctx.peers("contractor")
    receive(standby, MANAGER, update_of("bidding", -1))
    record = standby.tasks["x"]
    assert record.state == "waiting"
    receive(standby, MANAGER, update_of("done", first))
    receive(standby, MANAGER, update_of("awarded", second))
    assert (record.state, record.winner) == ("done", first)
    receive(standby, MANAGER, update_of("done", second, paid=True))  # the leader's decision replaces an unpaid one
    receive(standby, MANAGER, update_of("done", first))
    assert (record.winner, record.paid) == (second, True)


def test_a_stale_partner_gets_a_full_copy_and_returns_the_tasks_that_it_lacks() -> None:
    manager = idle_agent("m-1")
    (update,) = receive(manager, manager.partner, messages.HeartbeatAck(0, 1, 0, stale=True))
    standby = idle_agent("s-1")
    standby.stale, standby.tasks["x"] = True, TaskRecord(TASK)
    assert types_of(receive(standby, MANAGER, update)) == [messages.Copied, messages.Update]
    assert not standby.stale


def test_a_leader_cancels_an_award_for_which_its_partner_has_paid() -> None:
    manager, record, (_, other) = awarded_task()
    assert messages.Cancel in types_of(receive(manager, manager.partner, update_of("done", other, paid=True)))
    assert (record.winner, record.paid, manager.leases.next_expiry()) == (other, True, None)
