"""Checks each stop of the story of a lost step against the run at that moment."""

import pytest

from engine.base.duration import SECOND
from scenarios.workflow.protocol import notes
from scenarios.workflow.queries.cluster import orchestrator_of
from tests.support.sole_crashes import SEEDS, first_story, main_view_text, notes_since, read, safety_holds
from tests.support.told_stories import check_rewinds_and_replay, play_through, start_demo

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", SEEDS)
def test_the_story_follows_the_step_that_the_worker_was_running(seed):
    stops = first_story("workflow", seed, "Crash a worker")
    sim, text = next(stops)
    state, number = read(r"^w-1 crashed during (\w+) of e-(\d+)\. The service has applied", text)
    crash, orchestrator, step = sim.now, orchestrator_of(sim), f"{state} of e-{number}"

    def states_of(kind):
        return [note.data.state for note in notes_since(sim, 0, kind) if note.data.execution == int(number)]

    task, finished = orchestrator.leases[sim.ids["w-1"]].task, states_of(notes.TaskCompleted)
    assert (task.state, task.execution) == (state, int(number)) and state in states_of(notes.EffectApplied)
    kept = " and ".join(finished) if len(finished) <= 2 else f"the {len(finished)} earlier steps"
    assert finished and f"The history records {kept} as done." in text
    assert f"{step} waits for w-1, which is down" in main_view_text(sim)

    _, text = next(stops)
    assert f"takes {step} back" in text and orchestrator.is_declared_dead(sim.ids["w-1"])

    _, text = next(stops)
    (successor,) = read(rf"^(w-[2-6]) runs {step} again", text)
    assert orchestrator.holders[task.token] == sim.ids[successor] and state in states_of(notes.Deduplicated)
    assert f"{step} on {successor}" in main_view_text(sim)

    _, text = next(stops)
    (delay,) = read(rf"^{step} is done: .* No worker repeated {kept}\. The result came ([\d.]+) s", text)
    assert (sim.now - crash) / SECOND == pytest.approx(float(delay), abs=0.11)
    assert states_of(notes.TaskCompleted) == [*finished, state]
    assert states_of(notes.EffectApplied).count(state) == 1 and safety_holds(sim)


@pytest.mark.parametrize("command", ["restart w-1", "crash orch", "partition w-2 | *"])
def test_a_repair_or_a_second_fault_ends_the_story(command):
    driver = start_demo("workflow", 2, f"at 10s crash w-1; at 11s {command}")
    assert [told.number for told, _, _ in play_through(driver, 20)] == [1]


def test_the_story_of_a_users_step_ends_if_that_times_out():
    task = '{"Type": "Task", "Resource": "x", "TimeoutSeconds": 2, "End": true}'
    name = "A step with a very long {name} of its own"
    definition = f'{{"StartAt": "{name}", "States": {{"{name}": {task}}}}}'
    driver = start_demo("workflow", 1, "at 0.5s crash w-1", definition=definition, failure_rate=0)
    first, last = [told for told, _, _ in play_through(driver, 10)]
    assert "history" not in first.stop.text and last.is_last and "ended without a result" in last.stop.text


def test_the_story_is_the_same_after_rewinds_and_in_a_replay():
    check_rewinds_and_replay("workflow", 1, ("crash w-1", "crash 1 of busy", "restart *"))
