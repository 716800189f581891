"""The endless stream of tasks, and which of them are discarded."""

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from scenarios.auction.protocol import messages, notes, task_stream
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.queries import cluster
from scenarios.auction.queries.tally import TaskTally
from swarmscope import simulate
from tests.scenarios.auction.support import TASK, idle_agent
from tests.support.handlers import agent_named, expire, receive, set_time

PARAMS = AuctionParams(continuous=True)


def test_each_task_arrives_within_its_gap_and_the_first_at_once() -> None:
    times = [task_stream.streamed_task(PARAMS, 1, number).released for number in range(1, 6)]
    assert times[0] == 0
    assert [task_stream.task_number_at(PARAMS, time) for time in times] == [1, 2, 3, 4, 5]


def test_only_older_streamed_tasks_are_discarded() -> None:
    tasks = dict.fromkeys(["t-04", "t-05", "x-01"])
    assert list(task_stream.discard_older(tasks, 5)) == ["t-04"]
    assert list(tasks) == ["t-05", "x-01"]


def test_invariants_remember_a_task_for_a_minute_longer_than_markets() -> None:
    now = 1000 * SECOND
    assert task_stream.oldest_kept(PARAMS, now) - task_stream.oldest_checked(PARAMS, now) == 60 / PARAMS.gap


def short_stream(until: float, script: str = "", **params):
    return simulate("auction", {"continuous": True, "contractors": 2, "gap": 5, **params}, 1, until, script=script)


def compact_much_later(agent) -> None:
    set_time(agent, 1000 * SECOND)
    agent.compact()


@pytest.mark.parametrize("mode", ["contract-net", "neighbours"])
def test_discarded_tasks_still_count_as_delivered(mode: str) -> None:
    workers = cluster.workers(short_stream(15, mode=mode))
    counts = [len(worker.delivered) for worker in workers]
    assert any(counts)
    for worker, count in zip(workers, counts, strict=True):
        compact_much_later(worker)
        assert (worker.delivered, worker.delivered_count) == ({}, count)


def test_an_owner_discards_an_open_task_with_its_timer() -> None:
    [owner] = [trader for trader in short_stream(0.01, mode="neighbours").agents if trader.tasks]
    assert ("overdue", "t-01") in owner.ctx.timers
    compact_much_later(owner)
    assert not owner.tasks and ("overdue", "t-01") not in owner.ctx.timers


def test_a_manager_discards_an_awarded_task_with_its_lease() -> None:
    manager = agent_named(short_stream(0.5), "m-1")
    assert manager.contract_net.count("awarded") == 1
    compact_much_later(manager)
    assert (manager.tasks, manager.contract_net.leases.held, manager.discarded) == ({}, {}, {"awarded": 1})
    assert all(task != "t-01" for _, task in manager.ctx.timers)


def test_a_late_update_does_not_restore_a_discarded_task() -> None:
    standby = agent_named(short_stream(0.5), "s-1")
    entry = messages.Entry(standby.tasks["t-01"].task, "done", 1, 0, 0.5, 1.0)
    compact_much_later(standby)
    [reply] = receive(standby, standby.leadership.partner, messages.Update(0, 1, (entry,), number=9))
    assert isinstance(reply, messages.Copied) and not standby.tasks


def test_a_contractor_stops_resending_a_discarded_result() -> None:
    contractor = agent_named(short_stream(15, "at 0.5s crash m-1,s-1", contractors=1, lease=30), "c-01")
    assert ("deliver", "t-01") in contractor.ctx.timers
    compact_much_later(contractor)
    assert not contractor.unpaid and not contractor.ctx.timers


def test_the_records_of_old_tasks_are_discarded_and_the_totals_kept() -> None:
    sim = short_stream(0)
    manager = agent_named(sim, "m-1")
    set_time(manager, 1000 * SECOND)
    for number in (*range(1, task_stream.COMPACT_EVERY), 200):
        manager.ctx.note(notes.Ended(f"t-{number:02}", "expired", 0))
    assert sim.meters.records[TaskTally].ended == {"t-200"}
    assert sim.meters.value("tasks_expired") == task_stream.COMPACT_EVERY


def test_the_tally_forgets_each_step_of_an_old_task_but_no_task_of_a_command() -> None:
    def tally(*tasks: str) -> TaskTally:
        paid, runners, lost_at = {(task, 3) for task in tasks}, dict.fromkeys(tasks, 3), dict.fromkeys(tasks, SECOND)
        return TaskTally(set(tasks), set(tasks), paid, set(tasks), runners, lost_at)

    records = tally("t-06", "t-07", "x-01")
    records.discard_older(7)
    assert records == tally("t-07", "x-01")


def test_the_counts_of_an_old_task_s_announcements_and_awards_are_discarded() -> None:
    sim = simulate("auction", params={"continuous": True, "gap": 1.0}, seed=1, until=3)
    manager = agent_named(sim, "m-1")
    assert len([name for name in sim.meters.counters if name.endswith(" t-01")]) == 2
    set_time(manager, 400 * SECOND)
    manager.ctx.note(notes.Announced("t-399", "", 0, 1))

    for number in range(task_stream.COMPACT_EVERY):
        manager.ctx.note(notes.Ended(f"x-{number}", "expired", 0))

    assert [name for name in sim.meters.counters if " t-" in name] == ["times announced t-399"]


def test_tasks_arrive_at_random_moments_and_go_to_the_managers_in_turn_or_to_any_trader() -> None:
    tasks = [task_stream.streamed_task(AuctionParams(managers=3, gap=1.0), 1, number) for number in range(1, 7)]
    assert [task.market for task in tasks] == [0, 1, 2, 0, 1, 2]
    assert len({task.released % SECOND for task in tasks}) == 6
    trading = AuctionParams(mode="neighbours", contractors=3)
    assert {task_stream.streamed_task(trading, 1, number).market for number in range(1, 20)} == {0, 1, 2}


def test_a_task_is_kept_for_two_minutes_after_its_longest_possible_life() -> None:
    params = AuctionParams(continuous=True, gap=1.0, window=2.0)
    lifetime = 30 + 3 * 25 / 3 + 2 * 3 + 2 * 2  # the deadline, overdue work, two leases and two windows
    end = round(1 + lifetime + 120) * SECOND
    assert [task_stream.oldest_kept(params, time) for time in (0, end - 1, end)] == [1, 1, 2]


def test_a_task_whose_name_has_no_number_is_never_discarded() -> None:
    assert task_stream.discard_older(dict.fromkeys(["t-x", "t-1-1"]), 5) == {}


def test_a_manager_accepts_only_its_own_tasks_and_skips_those_that_are_too_old() -> None:
    sim = short_stream(0, managers=2, gap=50)
    for name, numbers in (("m-1", [17, 19]), ("m-2", [18, 20])):
        manager = agent_named(sim, name)
        set_time(manager, 1000 * SECOND)
        expire(manager, ("take orders", ""))
        assert sorted(record.task.number for record in manager.tasks.values()) == numbers


@pytest.mark.parametrize(("continuous", "kept"), [(True, 0), (False, 2)])
def test_a_message_discards_old_tasks_only_in_an_endless_stream(continuous: bool, kept: int) -> None:
    manager = idle_agent("m-1", continuous=continuous)
    for name in ("t-01", "t-02"):
        manager.accept_task(replace(TASK, id=name))
        manager.contract_net.postponed[name], manager.replicator.unreplicated[name] = None, 1
    set_time(manager, 1000 * SECOND)
    receive(manager, 0, messages.Later(0, 1))
    assert len(manager.tasks) == len(manager.contract_net.postponed) == len(manager.replicator.unreplicated) == kept
    assert manager.discarded.get("bidding", 0) == 2 - kept
    assert (("close", "t-02") in manager.ctx.timers) == bool(kept)


def test_workers_keep_their_records_for_a_minute_longer_than_a_market() -> None:
    contractor, trader = short_stream(0).agents[0], short_stream(0, mode="neighbours").agents[0]
    records = contractor.open_bids, contractor.paid, contractor.delivered, trader.delivered
    for record in records:
        record["t-01"] = None
    trader.transfer_replies = dict.fromkeys([(1, "t-01"), (1, "t-99")], (1, True))
    for seconds, kept in ((240, 1), (250, 0)):
        for worker in (contractor, trader):
            set_time(worker, seconds * SECOND)
            worker.compact()
        assert [len(record) for record in records] == [kept] * 4 and list(trader.transfer_replies) == [(1, "t-99")]


def test_the_entries_after_a_discarded_one_are_still_copied() -> None:
    standby = agent_named(short_stream(0), "s-1")
    compact_much_later(standby)
    entries = [messages.Entry(replace(TASK, id=name), "done", 1, 0, 0.5, 1.0) for name in ("t-01", "x")]
    receive(standby, standby.leadership.partner, messages.Update(0, 1, tuple(entries)))
    assert list(standby.tasks) == ["x"]
