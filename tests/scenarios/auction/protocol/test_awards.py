"""How a manager renews and revokes awards, and accepts results."""

import pytest

from engine.base.duration import SECOND
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.manager.contract_net import LEASE_TIMER
from scenarios.auction.protocol.messages import ROUNDS_PER_TERM
from swarmscope import simulate
from tests.scenarios.auction.small_market import MARKET
from tests.scenarios.auction.support import TASK, announced_task, awarded_task
from tests.support.handlers import expire, notes_of, receive, set_time, timer_delay, types_of


def report(record, round: int = 0) -> messages.Progress:
    return messages.Progress("x", 0, round or record.round, 0.5, 7)


def test_the_first_lease_is_longer_and_an_early_report_does_not_shorten_it() -> None:
    manager, record, (winner, _) = awarded_task()
    (renewed,) = receive(manager, winner, report(record))
    assert renewed.sent == 7
    assert (
        manager.contract_net.leases.next_expiry() == manager.contract_net.leases.length + manager.params.reply_timeout
    )


def test_a_later_report_renews_the_lease() -> None:
    manager, record, (winner, _) = awarded_task()
    set_time(manager, SECOND)
    receive(manager, winner, report(record))
    assert manager.contract_net.leases.next_expiry() == SECOND + manager.contract_net.leases.length


def test_an_award_is_resent_until_the_first_report() -> None:
    manager, record, (winner, _) = awarded_task()
    assert types_of(expire(manager, ("send award", "x"))) == [messages.Award]
    receive(manager, winner, report(record))
    assert expire(manager, ("send award", "x")) == []


def test_a_report_of_another_contractor_or_round_is_cancelled() -> None:
    manager, record, (winner, loser) = awarded_task()
    assert types_of(receive(manager, loser, report(record))) == [messages.Cancel]
    assert types_of(receive(manager, winner, report(record, record.round - 1))) == [messages.Cancel]


def test_an_unknown_award_of_a_predecessor_is_neither_renewed_nor_cancelled() -> None:
    manager, record, (contractor, _) = announced_task()
    assert receive(manager, contractor, report(record, record.round + 1)) == []


def test_a_manager_without_its_lease_does_not_award_renew_or_complete() -> None:
    manager, record, (winner, _) = awarded_task()
    manager.leadership.lease_expiry = 0
    assert expire(manager, ("send award", "x")) == []
    assert receive(manager, winner, report(record)) == []
    assert receive(manager, winner, messages.Result("x", 0, record.round)) == []
    assert record.state == "awarded"


@pytest.mark.parametrize(("delay", "reply"), [(0, messages.Renewed), (1, messages.Cancel)])
def test_overdue_work_is_cancelled_but_keeps_its_lease(delay: int, reply: type) -> None:
    manager, record, (winner, _) = awarded_task()
    manager.contract_net.leases.grant("x", winner, 5 * SECOND)
    set_time(manager, 3 * SECOND + manager.contract_net.leases.length + delay)
    assert types_of(receive(manager, winner, report(record))) == [reply]
    assert record.state == "awarded" and manager.contract_net.leases.holder("x", manager.ctx.steady) == winner


def test_an_expired_lease_is_not_renewed() -> None:
    manager, record, (winner, _) = awarded_task()
    set_time(manager, manager.contract_net.leases.next_expiry())
    assert receive(manager, winner, report(record)) == []


def test_a_late_result_counts_if_the_task_was_not_awarded_again() -> None:
    manager, record, (winner, loser) = awarded_task()
    round = record.round
    set_time(manager, manager.contract_net.leases.next_expiry())
    expire(manager, LEASE_TIMER)
    receive(manager, loser, messages.Result("x", 0, round))
    assert (record.state, manager.reputation.trust[winner]) == ("bidding", 0.5)
    receive(manager, winner, messages.Result("x", 0, round))
    assert (record.state, record.round, record.price, manager.reputation.trust[winner]) == ("done", round, 0.5, 0.625)


def test_only_the_winner_can_return_or_complete_a_task() -> None:
    manager, record, (winner, loser) = awarded_task()
    for why in ("", "it failed"):
        receive(manager, loser, messages.Result("x", 0, record.round, why))
        receive(manager, winner, messages.Result("x", 0, record.round + 1, why))
    assert record.state == "awarded"


def test_a_second_failure_bars_a_contractor_for_ten_leases() -> None:
    manager, record, (winner, _) = awarded_task()
    bid, manager.reputation.trust[winner] = record.bids[winner], 0.5
    receive(manager, winner, messages.Result("x", 0, record.round, "it failed"))
    set_time(manager, 10 * manager.contract_net.leases.length - 1)
    assert not manager.bidding.may_win(manager.ctx, winner, bid, TASK)
    set_time(manager, 10 * manager.contract_net.leases.length)
    assert manager.bidding.may_win(manager.ctx, winner, bid, TASK) and manager.reputation.trust[winner] == 0.5


def test_a_result_for_an_ended_task_is_not_paid() -> None:
    manager, record, (winner, loser) = awarded_task()
    receive(manager, winner, messages.Result("x", 0, record.round))
    (payment,) = receive(manager, loser, messages.Result("x", 0, record.round))
    assert (payment.due, payment.amount, manager.reputation.trust[winner]) == (False, 0.0, 1.0)


def test_an_award_starts_timers_for_its_resend_and_its_lease() -> None:
    manager, _, _ = awarded_task()
    assert timer_delay(manager, ("send award", "x")) == manager.params.reply_timeout
    assert timer_delay(manager, LEASE_TIMER) == manager.contract_net.leases.next_expiry()


def test_a_late_result_does_not_count_once_the_task_is_awarded_again() -> None:
    manager, record, (first, second) = awarded_task()
    record.failed_award = second, 1, 0.5
    assert receive(manager, second, messages.Result("x", 0, 1)) == []
    assert (record.state, record.winner) == ("awarded", first)


def test_a_late_result_ends_an_open_round_and_rejects_its_bidders() -> None:
    manager, record, (first, second) = announced_task()
    record.failed_award = first, 1, 0.5
    receive(manager, second, messages.Bid("x", 0, record.round, 0.5, SECOND, 0))
    assert messages.Rejection in types_of(receive(manager, first, messages.Result("x", 0, 1)))
    assert ("close", "x") not in manager.ctx.timers


def test_a_standby_ignores_bids_and_results() -> None:
    manager, record, (winner, loser) = awarded_task()
    manager.leadership.acting = False
    assert receive(manager, loser, messages.Bid("x", 0, 1, 0.5, SECOND, 0)) == []
    receive(manager, winner, messages.Result("x", 0, record.round, "it failed"))
    assert record.state == "awarded"


def test_messages_about_an_unknown_task_are_ignored() -> None:
    manager, record, (winner, _) = awarded_task()
    for message in (record.bids[winner], report(record), messages.Result("x", 0, record.round)):
        assert receive(manager, winner, message.but(task="y")) == []


def test_a_report_records_the_progress_and_a_result_completes_it() -> None:
    manager, record, (winner, _) = awarded_task()
    assert record.progress == 0.0
    receive(manager, winner, report(record))
    assert record.progress == 0.5 and ("send award", "x") not in manager.ctx.timers
    record.why = "no bid arrived"
    receive(manager, winner, messages.Result("x", 0, record.round))
    assert (record.progress, record.why, manager.finished["x"]) == (1.0, "", (TASK, winner))
    assert not manager.contract_net.leases.held


@pytest.mark.parametrize(
    ("report_at", "why"),
    [(None, "never renewed it"), (0, "did not renew it in time"), (7, "exceeded its promised time")],
)
def test_an_expired_lease_is_reported_with_its_cause_and_the_next_award_starts_afresh(report_at, why: str) -> None:
    manager, record, (first, second) = awarded_task()
    if report_at is not None:
        set_time(manager, report_at * SECOND)
        receive(manager, first, report(record))
    set_time(manager, 8 * SECOND)
    expire(manager, LEASE_TIMER)
    assert [note.why for note in notes_of(manager, notes.LeaseLost)] == [why]
    assert (record.progress, record.why, manager.reputation.barred) == (0.0, "the lease expired", {})
    receive(manager, second, messages.Bid("x", 0, record.round, 0.5, SECOND, 7))
    assert expire(manager, ("close", "x"))[0] == messages.Award("x", 0, record.round, 1, record.price, 7)
    assert types_of(receive(manager, second, report(record))) == [messages.Renewed] and not record.overdue


def test_a_returned_award_ends_its_lease_and_is_not_resent() -> None:
    manager, record, (winner, _) = awarded_task()
    receive(manager, winner, messages.Result("x", 0, record.round, "it failed"))
    assert not manager.contract_net.leases.held and ("send award", "x") not in manager.ctx.timers
    assert expire(manager, ("send award", "x")) == []


def test_the_former_winner_has_no_rights_in_the_next_round() -> None:
    manager, record, (winner, _) = awarded_task()
    for why in ("it failed", "it failed", ""):
        receive(manager, winner, messages.Result("x", 0, record.round, why))
    assert (record.state, manager.reputation.trust[winner]) == ("bidding", 0.5)
    for round in (record.round, record.round + 1):
        assert receive(manager, winner, report(record, round)) == [messages.Cancel("x", 0, round, 1)]


@pytest.mark.parametrize(("state", "ahead"), [("bidding", 0), ("expired", 1)])
def test_a_report_for_an_open_round_or_an_expired_task_is_cancelled(state: str, ahead: int) -> None:
    manager, record, (first, _) = announced_task()
    record.state = state
    assert types_of(receive(manager, first, report(record, record.round + ahead))) == [messages.Cancel]


def test_the_lease_timer_follows_a_renewal_when_it_fires() -> None:
    manager, record, (winner, _) = awarded_task()
    first_expiry = timer_delay(manager, LEASE_TIMER)
    set_time(manager, SECOND)
    receive(manager, winner, report(record))
    assert timer_delay(manager, LEASE_TIMER) == first_expiry - SECOND
    set_time(manager, SECOND + manager.contract_net.leases.length - 1)
    assert expire(manager, LEASE_TIMER) == [] and timer_delay(manager, LEASE_TIMER) == 1


def test_an_extension_lengthens_the_first_lease_and_an_excessive_promise_does_not() -> None:
    manager, record, (winner,) = announced_task(contractors=1)
    receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, 0, extension=20 * SECOND))
    award, _ = receive(manager, winner, messages.Bid("x", 0, record.round, 0.5, 1000 * SECOND, 0))
    extended = 20 * SECOND + manager.contract_net.leases.length
    assert (award.extension, manager.contract_net.leases.next_expiry()) == (
        20 * SECOND,
        extended + manager.params.reply_timeout,
    )
    manager.leadership.lease_expiry = 1000 * SECOND
    for delay in (0, 1):
        set_time(manager, 3 * TASK.longest_work() + extended + delay)
        assert types_of(receive(manager, winner, report(record))) == [messages.Cancel] * delay


def test_a_bar_counts_from_the_failure() -> None:
    manager, record, (winner, _) = awarded_task()
    manager.reputation.trust[winner] = 0.5
    set_time(manager, 7)
    receive(manager, winner, messages.Result("x", 0, record.round, "it failed"))
    assert manager.reputation.barred == {winner: 7 + 30 * SECOND}


@pytest.mark.parametrize(("round", "replies"), [(1, [messages.Takeover(0, 1)]), (ROUNDS_PER_TERM, [])])
def test_an_unknown_result_of_an_earlier_term_prompts_a_request_for_the_holding(round: int, replies: list) -> None:
    manager, _, (first, _) = announced_task()
    assert receive(manager, first, messages.Result("x", 0, round)) == replies


def test_a_returned_task_is_announced_at_once_without_the_weights_of_its_last_round() -> None:
    manager, record, (winner, _) = awarded_task()
    record.next_round_at, record.trust = 10 * SECOND, {winner: 0.5}
    assert types_of(receive(manager, winner, messages.Result("x", 0, record.round, "it failed"))) == [messages.Call] * 2
    assert not record.trust


def renew_leadership(manager) -> list:
    """Deliver the ack of a heartbeat that `manager` has just sent, and return its replies."""
    return receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, manager.ctx.steady))


def test_an_award_is_resent_when_a_lapsed_leadership_lease_returns() -> None:
    manager, record, (winner, _) = awarded_task()
    manager.leadership.lease_expiry = 0
    assert expire(manager, ("send award", "x")) == []
    assert types_of(renew_leadership(manager)) == [messages.Award]
    assert types_of(expire(manager, ("send award", "x"))) == [messages.Award]
    receive(manager, winner, report(record))
    manager.leadership.lease_expiry = 0
    assert renew_leadership(manager) == []


def test_a_lapse_between_two_resends_adds_none() -> None:
    manager, _, _ = awarded_task()
    manager.leadership.lease_expiry = 0
    assert renew_leadership(manager) == []


@pytest.mark.integration
def test_a_winner_keeps_its_task_and_its_trust_if_the_lease_lapses_while_its_award_is_lost() -> None:
    script = (
        "at 1s partition m-1 | s-1,w-1",  # the lease of the last acked heartbeat ends at 2.5 s
        "at 2.1s announce m-1 1 weld",
        "at 2.17s partition m-1 > c-01",  # after the announcement, and before the award
        "at 2.49s heal",
    )
    params = {**MARKET, "latency": 0.05, "window": 0.35}
    sim = simulate("auction", params=params, script="\n".join(script), seed=1, until=12)
    manager = sim.agents[sim.ids["m-1"]]
    assert [sim.names[record.winner] for record in manager.tasks.values()] == ["c-01"]
    assert [sim.metrics()[name] for name in ("tasks_done", "leases_lost", "takeovers")] == [1, 0, 0]
