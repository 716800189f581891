"""Placeholders in a step's explanation and conditions."""

import pytest

from app.runs.live.tutorials.placeholders import fill_condition, fill_text, measure
from engine.base.errors import CommandError
from engine.runtime.execution.conditions import read_condition
from scenarios.launch import launch


def test_a_field_of_the_awaited_note_hides_a_metric_of_the_same_name():
    sim = launch("raft", {}, 1, "at 1s crash leader", record=True)
    sim.run(until=3)
    elected = read_condition("elected", sim)
    elected.last = next(note for note in sim.trace.notes if note.kind == "elected")
    first, latest = elected.last.data.term, sim.metrics()["term"]
    assert first != latest
    assert fill_text("{term}", sim, 0, [elected]) == str(first)
    assert fill_text("{term}", sim, 0) == str(latest)


@pytest.mark.integration(everywhere=True)
def test_metrics_and_attributes_are_measured_from_the_start_of_the_step():
    sim = launch("auction", {"mode": "single-item", "contractors": 2}, 1, record=True)
    text = "{start.tasks_done} {end.tasks_done} {change.tasks_done} {change.c-01.profit:.3f}"
    sim.run(until=5)
    start = measure([text], sim)
    sim.run(until=10)
    before, after = start["tasks_done"], sim.metrics()["tasks_done"]
    gain = sim.agents[sim.ids["c-01"]].profit - start["c-01.profit"]
    assert 0 < before < after
    assert fill_text(text, sim, 0, start=start) == f"{before} {after} {after - before} {gain:.3f}"


def test_a_condition_can_add_to_a_start_value():
    assert fill_condition("a > {start.a + 2} or a < {start.a - 0.5} or a = {start.a}", {"a": 3}) == (
        "a > 5.0 or a < 2.5 or a = 3"
    )


def test_an_unknown_measurement_names_the_nearest_metric():
    with pytest.raises(CommandError, match="did you mean 'coverage'"):
        measure(["{change.coverag}"], launch("gossip", {"agents": 4}, 1))
