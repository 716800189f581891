"""When a manager announces a task, and when it gives up on it."""

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.manager.leadership import BEAT_TIMER, WATCH_TIMER
from scenarios.auction.protocol.manager.records import NoValidBid, TaskRecord
from scenarios.auction.protocol.messages import ROUNDS_PER_TERM
from tests.scenarios.auction.support import TASK, announced_task, idle_agent
from tests.support.handlers import expire, notes_of, receive, sent_during, set_time, timer_delay, types_of


def test_rounds_back_off_exponentially_up_to_eight_windows() -> None:
    manager, record, _ = announced_task(lease=60.0)
    pauses = []
    for record.tries in range(1, 6):
        manager.contract_net.schedule_next_round(manager.ctx, record, "")
        pauses.append(timer_delay(manager, ("announce", "x")) // manager.params.reply_timeout)
    assert pauses == [1, 2, 4, 8, 8]


@pytest.mark.parametrize(("delay", "state"), [(0, "bidding"), (1, "expired")])
def test_a_task_is_announced_up_to_its_deadline(delay: int, state: str) -> None:
    manager = idle_agent("m-1")
    set_time(manager, 10 + delay)
    manager.accept_task(replace(TASK, deadline=10))
    assert manager.tasks["x"].state == state


def test_a_task_waits_for_the_leadership_lease() -> None:
    manager = idle_agent("m-1")
    now = manager.leadership.lease_expiry
    set_time(manager, now)
    assert sent_during(manager, manager.accept_task, TASK) == []
    assert (
        types_of(receive(manager, manager.leadership.partner, messages.HeartbeatAck(0, 1, now))) == [messages.Call] * 2
    )
    assert not manager.contract_net.postponed


def test_the_loser_is_rejected_and_the_winner_is_not() -> None:
    manager, record, (winner, loser) = announced_task()
    receive(manager, winner, messages.Bid("x", 0, record.round, 0.25, SECOND, 0))
    sent = sent_during(manager, manager.on_message, loser, messages.Bid("x", 0, record.round, 0.5, SECOND, 0))
    assert [to for to, message in sent if isinstance(message, messages.Rejection)] == [loser]


@pytest.mark.parametrize(("rule", "price"), [("first-price", None), ("english", 1.0)])
def test_a_call_names_its_round_the_managers_the_rule_and_an_opening_price(rule: str, price: float | None) -> None:
    manager = idle_agent("m-1", rule=rule, costs="uniform")
    call = messages.Call(TASK, ROUNDS_PER_TERM + 1, 1, 2, (manager.id, manager.leadership.partner), price, rule)
    assert sent_during(manager, manager.accept_task, TASK) == [(0, call), (1, call)]
    assert timer_delay(manager, ("close", "x")) == manager.params.reply_timeout


def test_a_task_with_an_open_round_is_not_announced_again() -> None:
    manager, _, _ = announced_task()
    assert sent_during(manager, manager.accept_task, TASK) == expire(manager, ("announce", "x")) == []


def test_a_standby_stores_a_task_and_does_none_of_the_leaders_work() -> None:
    standby = idle_agent("s-1", tasks=2, gap=0.0)
    standby.accept_task(TASK)
    assert expire(standby, BEAT_TIMER) == []
    assert (list(standby.tasks), standby.contract_net.postponed, list(standby.ctx.timers)) == (["x"], {}, [WATCH_TIMER])


def test_a_round_without_bids_is_repeated_after_the_pause_and_reported_once() -> None:
    manager, record, _ = announced_task()
    set_time(manager, 10)
    expire(manager, ("close", "x"))
    assert len(notes_of(manager, notes.Nobody)) == 1
    set_time(manager, 10 + manager.params.reply_timeout - 1)
    assert expire(manager, ("announce", "x")) == [] and timer_delay(manager, ("announce", "x")) == 1
    set_time(manager, 10 + manager.params.reply_timeout)
    assert [call.round for call in expire(manager, ("announce", "x"))] == [ROUNDS_PER_TERM + 2] * 2
    expire(manager, ("close", "x"))
    assert notes_of(manager, notes.Nobody) == [notes.Nobody("x", "no bid arrived")]
    assert record.why == NoValidBid(ignored={}, busy=0, called=2)


def test_the_pause_between_rounds_is_at_most_one_lease() -> None:
    manager, _, _ = announced_task(lease=0.5)
    expire(manager, ("close", "x"))
    assert timer_delay(manager, ("announce", "x")) == SECOND // 2


@pytest.mark.parametrize(("deadline", "delay"), [(30 * SECOND, SECOND // 2), (10, 11), (0, 1)])
def test_a_task_without_contractors_is_checked_each_heartbeat_and_after_its_deadline(deadline: int, delay: int) -> None:
    manager = idle_agent("m-1")
    world_of(manager).apply("leave contractor")
    manager.accept_task(replace(TASK, deadline=deadline))
    assert timer_delay(manager, ("announce", "x")) == delay


@pytest.mark.parametrize(("why", "reported"), [("", "no contractor started it before its deadline"), ("busy", "busy")])
def test_an_expired_task_keeps_the_reason_of_its_last_failure_and_is_replicated(why: str, reported: str) -> None:
    manager = idle_agent("m-1")
    record = manager.tasks["x"] = TaskRecord(replace(TASK, deadline=0), why=why, progress=0.5)
    set_time(manager, 1)
    (update,) = expire(manager, ("announce", "x"))
    assert update.entries == (messages.Entry(record.task, "expired", 0, -1, 0.0, 1.0),)
    assert (record.why, record.progress) == (reported, 0.0)


def test_tasks_that_arrive_together_are_announced_by_priority() -> None:
    manager = idle_agent("m-1", tasks=6, gap=0.0)
    priorities = [manager.tasks[note.task].task.priority for note in notes_of(manager, notes.Announced)]
    assert len(priorities) == 6 and priorities == sorted(priorities, reverse=True)
    assert ("take orders", "") not in manager.ctx.timers


@pytest.mark.parametrize("continuous", [False, True])
def test_each_task_is_accepted_at_the_moment_of_its_arrival(continuous: bool) -> None:
    manager, timer = idle_agent("m-1", tasks=5, continuous=continuous), ("take orders", "")
    for _ in range(3):
        known, arrival = len(manager.tasks), manager.ctx.true_time + timer_delay(manager, timer)
        set_time(manager, arrival - 1)
        expire(manager, timer)
        assert (len(manager.tasks), timer_delay(manager, timer)) == (known, 1)
        set_time(manager, arrival)
        expire(manager, timer)
        assert [record.task.number for record in manager.tasks.values()] == list(range(1, known + 2))


@pytest.mark.parametrize(("bidders", "refusals"), [(5, 1), (6, 0), (8, 0)])
def test_an_ended_task_keeps_at_most_six_answers_and_prefers_the_best_bids(bidders: int, refusals: int) -> None:
    manager, record, _ = announced_task(contractors=bidders + 1)
    receive(manager, bidders, messages.Refusal("x", 0, record.round, ""))
    for bidder in reversed(range(bidders)):
        receive(manager, bidder, messages.Bid("x", 0, record.round, bidder / 10, SECOND, 0))
    receive(manager, 0, messages.Result("x", 0, record.round))
    assert sorted(record.bids) == sorted(record.valid_bids) == list(range(bidders))[:6]
    assert len(record.refusals) == refusals


def test_an_ended_task_keeps_the_bids_of_the_winner_and_the_runner_up_even_if_six_were_lower() -> None:
    manager, record, contractors = announced_task(contractors=9)
    manager.reputation.trust = dict.fromkeys(range(6), 0.5)
    for bidder in contractors:
        receive(manager, bidder, messages.Bid("x", 0, record.round, 1 + bidder / 10, SECOND, 0))
    receive(manager, 6, messages.Result("x", 0, record.round))
    assert sorted(record.bids) == list(range(8))
