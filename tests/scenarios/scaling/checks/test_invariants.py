"""Violations of the scaling invariants, and the end of a run whose clients leave."""

from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import cluster
from swarmscope import simulate
from tests.support.handlers import started_run


def test_a_task_that_was_never_accepted_must_not_end() -> None:
    sim = started_run("scaling")
    cluster.coordinator(sim).ctx.note(notes.Done(99, worker=1))
    sim.run(events=1)
    assert "task 99 ended but was never accepted" in str(sim.invariants())


def test_a_user_whose_result_is_lost_still_waits() -> None:
    params = {"loop": "closed", "users": 1, "think": 0.001, "service": "deterministic"}
    sim = simulate("scaling", params, 1, 3, script="at 0.5s partition clients | *")
    assert sim.scenario.all_tasks_end(sim) == "the user of task 1 still waits for its result"


def test_the_unaccepted_tasks_of_clients_that_have_left_need_not_end() -> None:
    script = "at 0s partition clients | *\nat 0.1s submit 2\nat 1s leave clients"
    sim = simulate("scaling", {"arrival_rate": 0, "continuous": True}, 1, 2, script=script)
    assert sim.scenario.all_tasks_end(sim) == ""
    ending = sim.scenario.finished(sim)
    assert "the clients have left" in ending and "2 never accepted" in ending
