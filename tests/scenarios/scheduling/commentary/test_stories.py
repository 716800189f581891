"""Checks each stop of the story of a lost task against the run at that moment."""

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.queries.cluster import scheduler_of
from tests.support.first_story import whole_story
from tests.support.sole_crashes import SEEDS, first_story, main_view_text, notes_since, read, safety_holds
from tests.support.told_stories import check_rewinds_and_replay

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", SEEDS)
def test_the_story_follows_the_task_that_the_worker_was_running(seed):
    stops = first_story("scheduling", seed, "Crash a worker")
    sim, text = next(stops)
    lost, task = read(r"^w-2 crashed ([\d.]+) s into (\w+),", text)
    crash, worker, scheduler = sim.now, sim.ids["w-2"], scheduler_of(sim)
    start = [note for note in notes_since(sim, 0, notes.Started) if note.agent == worker][-1]
    assert (start.data.task, (crash - start.time) / SECOND) == (task, pytest.approx(float(lost), abs=0.051))
    assert f"{task} lost" in main_view_text(sim)

    _, text = next(stops)
    [dead] = notes_since(sim, crash, notes.WorkerDead)
    assert dead.data.worker == worker and f"declared it dead, and took {task} back" in text
    assert scheduler.tasks[task].task.assignee != worker

    _, text = next(stops)
    (successor,) = read(rf"^(w-[134]) started {task} again", text)
    assert sim.agents[sim.ids[successor]].task.id == task

    _, text = next(stops)
    [completed] = [note for note in notes_since(sim, 0, notes.Completed) if note.data.task == task]
    assert sim.names[completed.data.worker] == successor and text.startswith(f"{successor} completed {task}.")
    assert safety_holds(sim) and f"following {task}" in main_view_text(sim)


def test_a_selected_task_replaces_that_of_the_story():
    sim, text = next(first_story("scheduling", 1, "Crash a worker"))
    (task,) = read(r"into (\w+),", text)

    def marked(view):
        return {bar.key for row in view.parts[0].rows for bar in row.bars if bar.tone == "warn"}

    view = Framer(sim).main_view("task t1")
    assert view.title.endswith("following the selected task t1") and marked(view) == {"task t1"}
    assert task not in view.parts[0].title
    assert marked(Framer(sim).main_view("w-1")) == marked(Framer(sim).main_view("task t999")) == {f"task {task}"}


@pytest.mark.parametrize(
    ("script", "phrase"),
    [
        ("at 12s freeze w-2", "while it ran t12"),
        ("at 12s partition w-2 > *", "t12"),
        ("at 12s partition * > w-2", "w-2 confirmed no assignment"),
        ("at 12s loss 100% w-2 - scheduler", "w-2 was silent"),
        ("at 10s byzantine w-2 straggler", "takes over 1.5 times as long as planned"),
        ("at 12s crash w-2; at 13s freeze w-1; at 13.5s thaw w-1; at 14s loss 5%", "w-2 was silent"),
    ],
)
def test_other_faults_take_a_task_from_its_worker_too(script, phrase):
    sim, text = whole_story("scheduling", script, 60)
    (task,), (successor,) = read(r"took (\w+) back", text), read(r"(w-\d) completed", text)
    [completed] = [note.data for note in notes_since(sim, 0, notes.Completed) if note.data.task == task]
    assert phrase in text and "losing that work" not in text
    assert sim.names[completed.worker] == successor != "w-2" and f"{successor} started {task}" in text


def test_the_story_is_the_same_after_rewinds_and_in_a_replay():
    check_rewinds_and_replay("scheduling", 1, ("crash w-2", "crash w-1", "restart *", "policy heft"))


@pytest.mark.parametrize("seed", range(1, 6))
@pytest.mark.parametrize("faults", ["", "at 15.001s crash scheduler\nat 17s restart scheduler", "at 13s crash w-3"])
def test_with_work_stealing_a_reclaimed_task_goes_before_the_queued_ones(seed, faults):
    params = with_preset(find("scheduling"), DEMO, {"policy": "work-stealing", "load": 1.5, "capabilities": "none"})
    sim = launch("scheduling", params, seed, f"at 12s crash w-2\n{faults}")
    sim.run_to(12 * SECOND)
    scheduler = scheduler_of(sim)
    task = scheduler.workers[sim.ids["w-2"]].task
    sim.run_to(40 * SECOND)
    dead = notes_since(sim, 0, notes.WorkerDead)[0]
    started = [note.data.task for note in notes_since(sim, dead.time + SECOND // 10, notes.Started)]
    assert task not in scheduler.tasks
    assert task not in started[2:]  # the task of w-3 may be older
