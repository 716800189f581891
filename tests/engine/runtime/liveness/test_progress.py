"""Marks depend on the content of the agents' state, and an invariant selects the attributes that it names."""

from dataclasses import dataclass

from engine.runtime.liveness.progress import names_used_by, state_marks
from scenarios.launch import launch
from swarmscope import liveness
from tests.support.slow_and_stuck import Copy


@dataclass(slots=True)
class Task:
    status: str
    retries: int
    parent: object = None


def is_open(agent):
    return any(task.status != "done" for task in agent.tasks.values())


class WithTasks(Copy):
    @liveness
    def complete(self, sim):
        """Every task is done."""
        return "open" if is_open(sim.agents[0]) else ""


def test_equal_state_has_equal_marks_even_with_a_cycle():
    def marks(*keys):
        sim = launch(Copy, {}, 0, "")
        tasks = sim.agents[0].tasks = {key: Task("open", 0) for key in keys}
        tasks["a"].parent = tasks["a"]
        return set(state_marks(sim))

    assert marks("a", "b") == marks("b", "a") != marks("a", "c")


def test_only_what_the_invariant_names_is_progress():
    sim = launch(WithTasks, {}, 0, "")
    task = Task("open", 0)
    sim.agents[0].tasks = {1: task}
    names = names_used_by(sim, ["complete"])
    everything, checked = set(state_marks(sim)), set(state_marks(sim, names))

    task.retries += 1
    sim.agents[0].attempts += 1
    assert set(state_marks(sim)) != everything and set(state_marks(sim, names)) == checked
    task.status = "running"
    assert set(state_marks(sim, names)) != checked


def test_a_random_stream_and_a_value_that_cannot_be_saved_are_not_progress():
    sim = launch(Copy, {}, 0, "")
    agent, numbers = sim.agents[0], (number for number in range(3))
    agent.helpers = [agent.rng, numbers]
    before = set(state_marks(sim))
    agent.rng.below(10)
    next(numbers)
    assert set(state_marks(sim)) == before
