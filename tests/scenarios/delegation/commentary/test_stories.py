"""Checks the comparison that ends each suggested fault against what the workers of both sides have done."""

import pytest

from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import SECOND
from engine.views.headline import COMMANDED
from scenarios.delegation.queries import progress
from scenarios.hierarchy.protocol.worker import Worker as TeamWorker
from scenarios.scheduling.protocol.worker import Worker as CentralWorker
from tests.support.sole_crashes import SEEDS, STARTS_S, read
from tests.support.stories import stories
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def record_finished_tasks(monkeypatch, kind, task_of):
    """Return the time at which a worker of this `kind` first finishes each task, as a dict that fills up."""
    times, finish_task = {}, kind.finish_task

    def record(worker):
        times.setdefault(task_of(worker), worker.ctx.true_time)
        finish_task(worker)

    monkeypatch.setattr(kind, "finish_task", record)
    return times


def last_stop(driver, walkthrough):
    """Press `N` through one fault. Return the times of the fault and the repair, and the comparison."""
    times = []
    for _ in range(4):
        walkthrough.advance()
        walkthrough.follow()
        times.append(driver.sim.now)
        assert len(times) != 2 or walkthrough.effect[1] == "seen"
    runs = [history.sim for history in driver.runs.histories]
    return times[0], times[2], next(driver.runs.scenario.compare_sides(runs)).texts[0]


@pytest.mark.parametrize("seed", SEEDS)
def test_the_last_stop_compares_what_the_sides_did_in_the_outage(seed, monkeypatch):
    central = record_finished_tasks(monkeypatch, CentralWorker, lambda worker: worker.task.id)
    hierarchy = record_finished_tasks(monkeypatch, TeamWorker, lambda worker: worker.running)
    driver = start_demo("delegation", seed)
    driver.go_to_time(round(STARTS_S[seed % len(STARTS_S)] * SECOND))
    start, end, text = last_stop(driver, Walkthrough(driver))
    told = read(r"^Until the restart, the central side finished (\d+) tasks?, and the hierarchy (\d+)$", text)
    counts = [sum([start < time <= end for time in side.values()]) for side in (central, hierarchy)]
    assert list(map(int, told)) == counts
    assert counts[0] <= 9 and counts[1] >= 2 * counts[0]


@pytest.mark.parametrize("seed", SEEDS)
def test_the_teams_are_at_work_when_the_status_line_says_so(seed):
    driver = start_demo("delegation", seed)
    driver.go_to_time(round(STARTS_S[seed % len(STARTS_S)] * SECOND))
    walkthrough = Walkthrough(driver)
    walkthrough.advance()
    walkthrough.advance()
    central, hierarchy = [history.sim for history in driver.runs.histories]
    assert walkthrough.effect[1] == "seen" and not any(worker.task for worker in central.alive(CentralWorker))
    assert sum(bool(worker.running) for worker in hierarchy.alive(TeamWorker)) >= 5


async def test_the_status_line_ends_each_fault_with_a_comparison():
    top, worker, lead = [stops[-1].status for stops in await stories("delegation", seed=1)]
    central, hierarchy = map(int, read(r"central\D+(\d+)\D+hierarchy (\d+)$", top))
    assert hierarchy > 2 * central
    assert int(*read(r"ntil the restart.*; reassigned: 1 and (\d+)$", worker)) > 1
    assert lead.startswith("Tasks done: central ")  # Only the hierarchy had that outage.


@pytest.mark.parametrize("seed", SEEDS)
def test_the_crash_and_the_restart_of_the_top_are_explained_for_both_sides(seed):
    driver = start_demo("delegation", seed)
    driver.go_to_time(10 * SECOND)
    walkthrough, runs, told = Walkthrough(driver), [history.sim for history in driver.runs.histories], []
    for _ in range(4):
        walkthrough.advance()
        walkthrough.follow()
        headline = next(driver.runs.scenario.compare_sides(runs))
        told.append(headline.texts[0] if headline.rank > COMMANDED else "")
    crash, effect, restart, _ = told
    assert crash.startswith("scheduler and root crashed. scheduler assigns one task") and not effect
    assert restart.startswith("scheduler and root restarted.") and "heartbeat" in restart
    assert progress.central_unreported(runs[0]) == 0
