"""Checks each stop of the story of a lost step against the run at that moment."""

import pytest

from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from scenarios.workflow.protocol import notes
from scenarios.workflow.queries.cluster import orchestrator_of
from tests.support.first_story import whole_story
from tests.support.sole_crashes import SEEDS, first_story, main_view_text, notes_since, read, safety_holds
from tests.support.told_stories import check_rewinds_and_replay, play_through, start_demo

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", SEEDS)
def test_the_story_follows_the_step_that_the_worker_was_running(seed):
    stops = first_story("workflow", seed, "Crash a worker")
    sim, text = next(stops)
    state, number = read(r"while it ran (\w+) of e-(\d+)\. The service had applied", text)
    orchestrator, step = orchestrator_of(sim), f"{state} of e-{number}"

    def states_of(kind):
        return [note.data.state for note in notes_since(sim, 0, kind) if note.data.execution == int(number)]

    task, finished = orchestrator.leases[sim.ids["w-1"]].task, states_of(notes.TaskCompleted)
    assert (task.state, task.execution) == (state, int(number)) and state in states_of(notes.EffectApplied)
    kept = " and ".join(finished) if len(finished) <= 2 else f"the {len(finished)} earlier steps"
    assert finished
    assert f"{step} waits for w-1, which is down" in main_view_text(sim)
    assert "run 1 on w-1" in main_view_text(sim) and "run 2" not in main_view_text(sim)

    _, text = next(stops)
    assert f"took {step} back" in text and orchestrator.is_declared_dead(sim.ids["w-1"])

    _, text = next(stops)
    (successor,) = read(rf"^(w-[2-6]) ran {step} again", text)
    assert orchestrator.holders[task.token] == sim.ids[successor] and state in states_of(notes.Deduplicated)
    assert f"{step} on {successor}" in main_view_text(sim) and f"run 2 on {successor} ── same key" in main_view_text(
        sim
    )

    _, text = next(stops)
    assert text.startswith(f"{step} ended") and f"No worker repeated {kept}," in text
    assert states_of(notes.TaskCompleted) == [*finished, state]
    assert states_of(notes.EffectApplied).count(state) == 1 and safety_holds(sim)


@pytest.mark.parametrize(
    ("script", "phrase"),
    [
        ("at 10.8s freeze w-1", "while it ran Pick of e-4"),
        ("at 10.8s partition w-1 | *", "the result had not arrived"),
        ("at 10.8s partition * > w-2", "The service had not run that step"),
        ("at 10.8s loss 100% w-1 - orch", "w-1 missed 3 heartbeats"),
        ("at 10.8s crash w-1; at 11s restart w-1", "w-1 restarted without its task"),
        ("at 10.8s crash w-1; at 11s loss 10%", "w-1 missed 3 heartbeats"),
    ],
)
def test_other_faults_take_a_step_from_its_worker_too(script, phrase):
    sim, text = whole_story("workflow", script, 30)
    state, number = read(r"(\w+) of e-(\d+) ended", text)

    def count(kind):
        return sum((one.data.state, one.data.execution) == (state, int(number)) for one in notes_since(sim, 0, kind))

    assert phrase in text and "was lost" not in text
    assert count(notes.WorkerLost) == count(notes.EffectApplied) == count(notes.TaskCompleted) == 1
    assert ("it ran twice" in text) == ("run 2" in main_view_text(sim)) == bool(count(notes.Deduplicated))


def test_the_story_ends_if_the_orchestrator_has_no_worker():
    sim, text = whole_story("workflow", "at 10.8s partition orch | *", 30)
    assert "No worker could finish" in text and obstacle_of(sim).reach is Reach.ALL


def test_the_story_of_a_users_step_ends_if_that_times_out():
    task = '{"Type": "Task", "Resource": "x", "TimeoutSeconds": 2, "End": true}'
    name = "A step with a very long {name} of its own"
    definition = f'{{"StartAt": "{name}", "States": {{"{name}": {task}}}}}'
    driver = start_demo("workflow", 1, "at 0.5s crash w-1", definition=definition, failure_rate=0)
    first, last = [told for told, _, _ in play_through(driver, 10)]
    assert first.number == 1 and last.is_last and "ended without a result" in last.stop.text


def test_the_story_is_the_same_after_rewinds_and_in_a_replay():
    check_rewinds_and_replay("workflow", 1, ("crash w-1", "crash 1 of busy", "restart *"))
