"""Checks each stop of the story of a lost task against the run at that moment."""

import pytest

from engine.base.duration import SECOND
from scenarios.scheduling import notes
from scenarios.scheduling.metrics import scheduler_of
from tests.support.sole_crashes import SEEDS, first_story, main_view_text, notes_since, read, safety_holds
from tests.support.told_stories import check_rewinds_and_replay, play_through, start_demo

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", SEEDS)
def test_the_story_follows_the_task_that_the_worker_was_running(seed):
    stops = first_story("scheduling", seed, "Crash a worker")
    sim, text = next(stops)
    lost, task = read(r"^w-2 crashed ([\d.]+) s into (\w+),", text)
    crash, worker, scheduler = sim.now, sim.ids["w-2"], scheduler_of(sim)
    start = [note for note in notes_since(sim, 0, notes.Started) if note.agent == worker][-1]
    assert (start.data.task, (crash - start.time) / SECOND) == (task, pytest.approx(float(lost), abs=0.051))
    planned_end = start.time + scheduler.tasks[task].task.size
    assert f"{task} lost" in main_view_text(sim)

    _, text = next(stops)
    (delay,) = read(rf"declares it dead ([\d.]+) s after the crash, and takes {task} back", text)
    [dead] = notes_since(sim, crash, notes.WorkerDead)
    assert (dead.time - crash) / SECOND == pytest.approx(float(delay), abs=0.051)
    assert scheduler.tasks[task].task.assignee != worker

    _, text = next(stops)
    (successor,) = read(rf"^(w-[134]) starts {task} again", text)
    assert sim.agents[sim.ids[successor]].task.id == task

    _, text = next(stops)
    (delay,) = read(rf"^{successor} completed {task}, .* ended ([\d.]+) s later", text)
    [completed] = [note for note in notes_since(sim, 0, notes.Completed) if note.data.task == task]
    assert (completed.time - planned_end) / SECOND == pytest.approx(float(delay), abs=0.2)
    assert safety_holds(sim) and f"following {task}" in main_view_text(sim)


@pytest.mark.parametrize("command", ["restart w-2", "crash scheduler", "partition w-1 | *"])
def test_a_repair_or_a_second_fault_ends_the_story(command):
    driver = start_demo("scheduling", 2, f"at 10s crash w-2; at 11s {command}")
    assert [told.number for told, _, _ in play_through(driver, 25)] == [1]


def test_the_story_is_the_same_after_rewinds_and_in_a_replay():
    check_rewinds_and_replay("scheduling", 1, ("crash w-2", "crash w-1", "restart *", "policy heft"))
