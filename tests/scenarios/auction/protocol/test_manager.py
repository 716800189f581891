"""A manager's takeover, restart and replication."""

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.manager.contract_net import LEASE_TIMER
from scenarios.auction.protocol.manager.handover import ASK_TIMER
from scenarios.auction.protocol.manager.leadership import WATCH_TIMER
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.manager.replication import COPY_TIMER
from scenarios.auction.protocol.messages import ROUNDS_PER_TERM
from scenarios.auction.queries import waiting
from tests.scenarios.auction.support import MANAGER, TASK, announced_task, awarded_task, idle_agent, ids_of
from tests.support.handlers import (
    agent_named,
    expire,
    notes_of,
    receive,
    restarted,
    sent_during,
    set_time,
    timer_delay,
    types_of,
)


def new_leader():
    standby = idle_agent("s-1")
    standby.tasks["x"] = TaskRecord(TASK)
    set_time(standby, standby.election_timeout)
    expire(standby, ("watch", ""))
    receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at))
    return standby, standby.tasks["x"], standby.ctx.peers("contractor")


def update_of(state: str, winner: int, term: int = 1, *, paid: bool = False) -> messages.Update:
    return messages.Update(0, term, (messages.Entry(TASK, state, 1, winner, 0.5, 1.0, paid),), number=4)


def test_a_manager_restarts_as_a_stale_standby() -> None:
    manager = restarted(announced_task()[0])
    assert (manager.leadership.acting, manager.leadership.stale, manager.tasks["x"].state) == (False, True, "waiting")


def test_an_old_task_waits_until_the_predecessors_leases_have_expired() -> None:
    leader, record, _ = new_leader()
    assert record.state == "waiting"
    assert timer_delay(leader, ("announce", "x")) == leader.contract_net.leases.length + leader.params.reply_timeout


def test_contractors_are_asked_again_until_they_report_in_this_term() -> None:
    leader, _, (first, second) = new_leader()
    receive(leader, first, messages.Holding(0, 2, (), ()))
    receive(leader, second, messages.Holding(0, 1, (), ()))
    assert sent_during(leader, leader.handover.ask_contractors, leader.ctx) == [(second, messages.Takeover(0, 2))]


def test_a_reported_job_is_adopted_under_a_lease() -> None:
    leader, record, (first, _) = new_leader()
    receive(leader, first, messages.Holding(0, 2, (("x", 1, 0.5),), ()))
    assert record.state == "awarded" and leader.contract_net.leases.holder("x", leader.ctx.steady) == first
    assert ("announce", "x") not in leader.ctx.timers


def test_a_task_that_the_other_manager_paid_for_is_not_paid_again() -> None:
    leader, record, (first, second) = new_leader()
    holding = messages.Holding(
        0, 2, (), (), (("x", 1, 0.5, leader.contract_net.payment_mac(leader.ctx, "x", first, 1, 0.5)),)
    )
    receive(leader, second, holding)
    assert not record.paid
    receive(leader, first, holding)
    assert receive(leader, leader.leadership.partner, messages.Copied(0, leader.replicator.update_number)) == []
    assert (record.state, record.paid, notes_of(leader, notes.Paid)) == ("done", True, [])


def test_payment_waits_for_the_partners_confirmation_of_the_latest_update() -> None:
    manager, record, (winner, _) = awarded_task()
    assert types_of(receive(manager, winner, messages.Result("x", 0, record.round))) == [messages.Update]
    assert receive(manager, manager.leadership.partner, messages.Copied(0, manager.replicator.update_number - 1)) == []
    assert receive(manager, winner, messages.Copied(0, manager.replicator.update_number)) == []
    assert types_of(
        receive(manager, manager.leadership.partner, messages.Copied(0, manager.replicator.update_number))
    ) == [messages.Payment]
    assert types_of(receive(manager, winner, messages.Result("x", 0, record.round))) == [messages.Payment]
    assert len(notes_of(manager, notes.Paid)) == 1


def test_a_manager_without_its_lease_does_not_pay() -> None:
    manager, record, (winner, _) = awarded_task()
    receive(manager, winner, messages.Result("x", 0, record.round))
    manager.leadership.lease_expiry = 0
    assert receive(manager, manager.leadership.partner, messages.Copied(0, manager.replicator.update_number)) == []


@pytest.mark.parametrize("delay", [0, 1])
def test_a_manager_pays_alone_after_two_leases_of_silence(delay: int) -> None:
    manager, record, (winner, _) = awarded_task()
    receive(manager, winner, messages.Result("x", 0, record.round))
    set_time(manager, 2 * manager.leadership_lease + delay)
    assert types_of(expire(manager, COPY_TIMER)) == [messages.Payment] * delay


def test_a_standby_copies_only_valid_and_current_updates_of_its_partner() -> None:
    standby = idle_agent("s-1")
    (contractor,), standby.voter.promised[0] = ids_of(standby, "c-01"), 2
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
    (update,) = receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, 0, stale=True))
    standby = idle_agent("s-1")
    standby.leadership.stale, standby.tasks["x"] = True, TaskRecord(TASK)
    assert types_of(receive(standby, MANAGER, update)) == [messages.Copied, messages.Update]
    assert not standby.leadership.stale


def test_a_leader_cancels_an_award_for_which_its_partner_has_paid() -> None:
    manager, record, (_, other) = awarded_task()
    assert messages.Cancel in types_of(
        receive(manager, manager.leadership.partner, update_of("done", other, paid=True))
    )
    assert (record.winner, record.paid, manager.contract_net.leases.next_expiry()) == (other, True, None)


def test_a_new_leader_keeps_a_known_award_for_as_long_as_its_first_lease() -> None:
    leader, record, (first, second) = new_leader()
    record.state, record.winner = "awarded", first
    leader.handover.take_over(leader.ctx, [])
    assert record.accepted and timer_delay(leader, LEASE_TIMER) == leader.handover.takeover_delay
    receive(leader, second, messages.Holding(0, 2, (("x", 1, 0.5), ("y", 1, 0.5)), (("y", 1, 0.5),)))
    assert record.winner == first


def test_a_result_from_the_predecessors_term_is_accepted_at_its_price() -> None:
    leader, record, (first, _) = new_leader()
    receive(leader, first, messages.Holding(0, 2, (("x", 7, 0.5),), ()))
    receive(leader, first, messages.Result("x", 0, 7))
    assert (record.state, record.price) == ("done", 0.5)


def test_contractors_are_not_asked_again_once_the_old_leases_have_expired() -> None:
    leader, _, _ = new_leader()
    for delay in (-1, 0):
        set_time(leader, leader.handover.old_leases_expiry + delay)
        assert len(expire(leader, ASK_TIMER)) == 2
        assert (ASK_TIMER in leader.ctx.timers) == (delay < 0)


def test_a_manager_that_steps_down_forgets_its_leases_and_postponed_tasks() -> None:
    manager, _, _ = awarded_task()
    manager.contract_net.postponed["y"] = None
    set_time(manager, SECOND)
    receive(manager, manager.leadership.partner, messages.Later(0, 2))
    assert (manager.contract_net.leases.next_expiry(), manager.contract_net.postponed) == (None, {})


def test_an_update_is_resent_until_it_is_confirmed() -> None:
    manager, _, _ = awarded_task()
    assert timer_delay(manager, COPY_TIMER) == manager.replicator.copy_timeout
    assert types_of(expire(manager, COPY_TIMER)) == [messages.Update]
    receive(manager, manager.leadership.partner, messages.Copied(0, manager.replicator.update_number))
    assert COPY_TIMER not in manager.ctx.timers


def test_four_late_confirmations_lengthen_the_time_between_resends() -> None:
    manager = idle_agent("m-1")
    round_trip, timeouts = manager.replicator.copy_timeout, []
    for number in range(4):
        set_time(manager, (number + 1) * round_trip)
        receive(manager, manager.leadership.partner, messages.Copied(0, 9, number * round_trip))
        timeouts.append(manager.replicator.copy_timeout // round_trip)
    assert timeouts == [1, 1, 1, 2]


@pytest.mark.parametrize("change", [{"winner": MANAGER}, {"paid": True}, {"task": replace(TASK, market=1)}])
def test_an_entry_of_another_market_or_without_a_contractor_is_invalid(change: dict) -> None:
    standby, (entry,) = idle_agent("s-1"), update_of("waiting", -1).entries
    assert standby.handover.is_valid_entry(standby.ctx, entry) and not standby.handover.is_valid_entry(
        standby.ctx, entry.but(**change)
    )


def test_the_old_leases_have_a_countdown_only_while_they_hold_back_a_task() -> None:
    leader, record, _ = new_leader()
    assert waiting.old_leases_wait(leader) is not None
    record.state = "done"
    assert waiting.old_leases_wait(leader) is None


def test_there_is_no_failover_countdown_while_the_leader_can_renew_its_lease() -> None:
    leader = idle_agent("m-1")
    set_time(leader, leader.leadership.lease_expiry)
    assert not leader.is_leader and not waiting.waits(world_of(leader))


def test_a_manager_whose_partner_has_left_pays_at_once() -> None:
    manager, record, (winner, _) = awarded_task()
    world_of(manager).apply("leave s-1")
    (payment,) = receive(manager, winner, messages.Result("x", 0, record.round))
    assert (payment.amount, record.paid) == (0.5, True)


def test_the_other_manager_accepts_the_seal_of_a_payment_and_another_market_does_not() -> None:
    sim = world_of(idle_agent("m-1", managers=2))
    seals = [
        one.contract_net.payment_mac(one.ctx, "x", 0, 1, 0.5)
        for one in [agent_named(sim, name) for name in ("m-1", "s-1", "m-2")]
    ]
    assert seals[0] == seals[1] != seals[2]


def test_the_confirmation_of_an_award_is_not_a_reason_to_pay() -> None:
    manager, _, _ = awarded_task()
    assert receive(manager, manager.leadership.partner, messages.Copied(0, 1)) == []
    assert expire(manager, COPY_TIMER) == [] and COPY_TIMER not in manager.ctx.timers


def test_neither_a_new_update_nor_an_old_confirmation_delays_the_resend() -> None:
    manager, record, (winner, _) = awarded_task()
    set_time(manager, 10)
    (update,) = receive(manager, winner, messages.Result("x", 0, record.round))
    receive(manager, manager.leadership.partner, messages.Copied(0, 1))
    assert (update.number, update.sent) == (2, 10)
    assert timer_delay(manager, COPY_TIMER) == manager.params.reply_timeout - 10


@pytest.mark.parametrize("is_leader", [True, False])
@pytest.mark.parametrize(("silence", "resends"), [(2 * SECOND - 1, 1), (2 * SECOND, 0)])
def test_updates_are_resent_only_to_a_partner_that_was_heard_within_a_lease(is_leader, silence, resends) -> None:
    manager, _, _ = awarded_task()
    set_time(manager, 10 * SECOND)
    sign_of_life = messages.HeartbeatAck(0, 1, 10 * SECOND) if is_leader else messages.Heartbeat(0, 2, 0)
    receive(manager, manager.leadership.partner, sign_of_life)
    assert {COPY_TIMER, WATCH_TIMER} <= set(manager.ctx.timers)
    set_time(manager, 10 * SECOND + silence)
    assert types_of(expire(manager, COPY_TIMER)) == [messages.Update] * resends and COPY_TIMER in manager.ctx.timers


def test_a_restart_keeps_the_term_and_the_unconfirmed_records_and_resets_the_resend_timeout() -> None:
    manager, _, _ = awarded_task()
    manager.voter.promised[0], manager.replicator.copy_timeout, manager.replicator.late_copies.count = 3, 1, 3
    manager = restarted(manager)
    assert (timer_delay(manager, COPY_TIMER), manager.replicator.late_copies.count) == (manager.params.reply_timeout, 0)
    (update,) = expire(manager, COPY_TIMER)
    assert (update.term, update.number, update.entries[0].state, manager.leadership.lease_expiry) == (
        3,
        2,
        "awarded",
        0,
    )


@pytest.mark.parametrize(
    ("number", "round_trip", "grows"), [(9, 3 * SECOND, True), (1, 3 * SECOND, False), (9, 10, False)]
)
def test_a_useful_or_fast_confirmation_restarts_the_count_of_late_ones(number, round_trip, grows) -> None:
    manager, _, _ = awarded_task()
    late = (9, 3 * SECOND)
    for confirmed, delay in (late, late, (number, round_trip), late, late):
        sent = manager.ctx.steady
        set_time(manager, sent + delay)
        receive(manager, manager.leadership.partner, messages.Copied(0, confirmed, sent))
    assert manager.replicator.copy_timeout == (manager.leadership_lease if grows else manager.params.reply_timeout)


def test_a_full_copy_needs_a_confirmation_only_for_the_records_that_lacked_one() -> None:
    manager, _, _ = awarded_task()
    manager.accept_task(replace(TASK, id="y"))
    (update,) = receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, 0, stale=True))
    assert len(update.entries) == 2 and manager.replicator.unreplicated == {"x": update.number}


def test_a_standby_copies_the_award_the_trust_and_the_highest_attempt() -> None:
    standby = idle_agent("s-1")
    standby.leadership.stale = True
    awarded = messages.Entry(TASK, "awarded", ROUNDS_PER_TERM + 2, 0, 0.5, 0.25)
    later = messages.Entry(TASK, "waiting", ROUNDS_PER_TERM + 3, -1, 0.0, 1.0)
    receive(standby, MANAGER, messages.Update(0, 1, (later, awarded)))
    assert standby.tasks == {"x": TaskRecord(TASK, "awarded", awarded.round, tries=3, winner=0, price=0.5)}
    assert standby.reputation.trust == {0: 0.25} and standby.leadership.stale and "x" not in standby.finished


def former_leader(*, is_done: bool, paid: bool = False):
    """Return a manager that has stepped down in term 2, and its unconfirmed record of an award."""
    manager, record, (winner, _) = awarded_task()
    if is_done:
        receive(manager, winner, messages.Result("x", 0, record.round))
    record.paid = paid
    set_time(manager, SECOND)
    receive(manager, manager.leadership.partner, messages.Heartbeat(0, 2, 0))
    return manager, record


def test_a_former_leader_discards_its_bids_when_its_successor_ends_the_task() -> None:
    manager, record = former_leader(is_done=False)
    record.refusals[2] = messages.Refusal("x", 0, 1, "")
    receive(manager, manager.leadership.partner, update_of("awarded", 0, term=2))
    assert record.bids
    receive(manager, manager.leadership.partner, update_of("done", 1, term=2))
    assert (record.bids, record.refusals, record.valid_bids, manager.finished["x"]) == ({}, {}, None, (TASK, 1))


@pytest.mark.parametrize(("paid", "winner", "resends"), [(False, 1, 0), (True, 0, 1)])
def test_a_former_leader_gives_up_its_own_decision_unless_it_has_paid(paid: bool, winner: int, resends: int) -> None:
    manager, record = former_leader(is_done=True, paid=paid)
    receive(manager, manager.leadership.partner, update_of("done", 1, term=2, paid=True))
    assert (record.winner, len(expire(manager, COPY_TIMER))) == (winner, resends) and record.bids


@pytest.mark.parametrize(("is_done", "paid"), [(False, False), (True, False), (True, True)])
def test_a_full_copy_is_answered_with_the_payments_that_the_leader_may_lack(is_done: bool, paid: bool) -> None:
    manager, _ = former_leader(is_done=is_done, paid=paid)
    sent = receive(manager, manager.leadership.partner, update_of("waiting", -1, term=2).but(full=True))
    assert types_of(sent) == [messages.Copied] + [messages.Update] * paid


def test_a_standby_never_forgets_a_payment_even_of_a_task_that_has_not_ended() -> None:
    standby = idle_agent("s-1")
    for winner, paid in ((0, True), (1, True), (0, False)):
        receive(standby, MANAGER, update_of("awarded", winner, paid=paid))
    assert (standby.tasks["x"].winner, standby.tasks["x"].paid) == (1, True)


def test_one_invalid_entry_voids_an_update() -> None:
    entries = update_of("waiting", -1).entries + update_of("done", -1).entries
    assert receive(idle_agent("s-1"), MANAGER, messages.Update(0, 1, entries)) == []


def test_a_leader_ignores_an_update_of_another_term_and_returns_no_records() -> None:
    leader, _, _ = new_leader()
    replies = [receive(leader, MANAGER, messages.Update(0, term, (), full=True)) for term in (1, 2, 3)]
    assert replies == [[], [messages.Copied(0, 0)], []]


def test_a_leader_adopts_only_the_first_payment_for_a_completed_task() -> None:
    manager, record, (first, second) = announced_task()
    receive(manager, first, messages.Bid("x", 0, record.round, 0.25, SECOND, 0))
    receive(manager, manager.leadership.partner, update_of("awarded", first, paid=True))
    sent = receive(manager, manager.leadership.partner, update_of("done", second, paid=True))
    assert types_of(sent) == [messages.Copied, messages.Rejection, messages.Update]
    receive(manager, manager.leadership.partner, update_of("done", first, paid=True))
    payments = tuple(
        [(name, 2, 0.25, manager.contract_net.payment_mac(manager.ctx, name, first, 2, 0.25)) for name in "xy"]
    )
    receive(manager, first, messages.Holding(0, 1, (), (), payments))
    assert (record.winner, record.round, record.price) == (second, 1, 0.5)


@pytest.mark.parametrize(("term", "states"), [(1, ["awarded", "done"]), (2, ["waiting", "waiting"])])
def test_a_holding_counts_only_for_awards_of_an_earlier_term(term: int, states: list[str]) -> None:
    leader, _, (_, second) = new_leader()
    leader.tasks["y"], round = TaskRecord(replace(TASK, id="y")), term * ROUNDS_PER_TERM + 1
    receive(leader, second, messages.Holding(0, 2, (("x", round, 0.5),), (("y", round, 0.5),)))
    assert [record.state for record in leader.tasks.values()] == states
    assert all((record.winner, record.price) == (second, 0.5) for record in leader.tasks.values()) == (term == 1)


def test_an_adopted_job_is_renewed_and_its_time_counts_from_the_adoption() -> None:
    leader, record, (first, _) = new_leader()
    receive(leader, first, messages.Holding(0, 2, (("x", 1, 0.5),), ()))
    assert expire(leader, ("send award", "x")) == [] and record.awarded == leader.ctx.steady
    assert types_of(receive(leader, first, messages.Progress("x", 0, 1, 0.5, 0))) == [messages.Renewed]


def test_a_holding_cannot_change_the_winner_or_the_price_of_a_known_award() -> None:
    manager, record, (winner, loser) = awarded_task()
    for sender, round in ((loser, 1), (winner, record.round), (loser, 1)):
        receive(manager, sender, messages.Holding(0, 1, (), (("x", round, 9.0),)))
    assert (record.state, record.winner, record.price) == ("done", winner, 0.5)


def test_a_manager_without_its_lease_ignores_a_holding() -> None:
    leader, record, (first, _) = new_leader()
    set_time(leader, leader.leadership.lease_expiry)
    receive(leader, first, messages.Holding(0, 2, (("x", 1, 0.5),), ()))
    assert record.state == "waiting"


def test_contractors_are_not_asked_again_once_all_have_reported() -> None:
    leader, _, contractors = new_leader()
    for contractor in contractors:
        receive(leader, contractor, messages.Holding(0, 2, (), ()))
    assert expire(leader, ASK_TIMER) == [] and ASK_TIMER not in leader.ctx.timers


def test_the_longer_time_between_resends_is_two_round_trips() -> None:
    manager = idle_agent("m-1", latency=0.0)
    for sent in range(0, 400_000, 100_000):
        set_time(manager, sent + 100_000)
        receive(manager, manager.leadership.partner, messages.Copied(0, 9, sent))
    assert manager.replicator.copy_timeout == 200_000


def test_each_fast_confirmation_halves_the_time_between_resends_down_to_its_initial_value() -> None:
    manager, timeouts = idle_agent("m-1"), []
    manager.replicator.copy_timeout = 2 * SECOND
    set_time(manager, SECOND)
    for round_trip in (SECOND // 2 + 1, SECOND // 2, 10, 10):
        receive(manager, manager.leadership.partner, messages.Copied(0, 9, SECOND - round_trip))
        timeouts.append(manager.replicator.copy_timeout)
    assert timeouts == [2 * SECOND, SECOND, manager.params.reply_timeout, manager.params.reply_timeout]
