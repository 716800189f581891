"""The endless stream of tasks, and which of them are discarded."""

from __future__ import annotations

import pytest

from engine.base.duration import SECOND
from scenarios.auction import cluster, messages, notes, task_stream
from scenarios.auction.params import AuctionParams
from swarmscope import simulate
from tests.support.handlers import agent_named, receive, set_time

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
    assert manager.count_tasks("awarded") == 1
    compact_much_later(manager)
    assert (manager.tasks, manager.leases.held, manager.discarded) == ({}, {}, {"awarded": 1})
    assert all(task != "t-01" for _, task in manager.ctx.timers)


def test_a_late_update_does_not_restore_a_discarded_task() -> None:
    standby = agent_named(short_stream(0.5), "s-1")
    entry = messages.Entry(standby.tasks["t-01"].task, "done", 1, 0, 0.5, 1.0)
    compact_much_later(standby)
    [reply] = receive(standby, standby.partner, messages.Update(0, 1, (entry,), number=9))
    assert isinstance(reply, messages.Copied) and not standby.tasks


def test_a_contractor_stops_resending_a_discarded_result() -> None:
    contractor = agent_named(short_stream(15, "at 0.5s crash m-1,s-1", contractors=1, lease=30), "c-01")
    assert ("deliver", "t-01") in contractor.ctx.timers
    compact_much_later(contractor)
    assert not contractor.unpaid and not contractor.ctx.timers


def test_the_counters_of_old_tasks_are_discarded_and_the_totals_kept() -> None:
    sim = short_stream(0)
    manager = agent_named(sim, "m-1")
    set_time(manager, 1000 * SECOND)
    for number in (*range(1, task_stream.COMPACT_EVERY), 200):
        manager.ctx.note(notes.Ended(f"t-{number:02}", "expired"))
    assert [name for name in sim.meters.counters if name.startswith("ended ")] == ["ended t-200"]
    assert sim.meters.value("tasks_expired") == task_stream.COMPACT_EVERY
