"""Sweeps, series and charts from Python."""

from pathlib import Path
from typing import Annotated, Any, Literal

import numpy
import pytest

import swarmscope
from engine.base.errors import ParameterError


def test_a_sweep_gives_plain_rows_in_the_order_of_its_points(relay: str) -> None:
    rows = swarmscope.sweep(relay, {"agents": [2, 3], "laps": 2}, seeds=2, jobs=1)
    assert [(row["params"], row["seed"]) for row in rows] == [
        ({"agents": agents, "laps": 2}, seed) for seed in (0, 1) for agents in (2, 3)
    ]
    assert rows[0]["digest"] == swarmscope.simulate(relay, {"agents": 2, "laps": 2}, seed=0).digest
    first, second = rows.summary("handed")
    assert (first["params"], first["value"], first["runs"]) == ({"agents": 2}, 4.0, 2)
    assert (second["params"], second["value"]) == ({"agents": 3}, 6.0)


@pytest.mark.integration
def test_a_class_can_be_swept_and_stored(relay: str, tmp_path: Path) -> None:
    from scenarios.registry import find

    scenario_class = find(relay)
    rows = swarmscope.sweep(scenario_class, {"agents": "2..4:3"}, seeds=1, jobs=1, out=tmp_path)
    assert rows == swarmscope.sweep(scenario_class, {"agents": "2..4:3"}, seeds=1, jobs=2)
    assert (tmp_path / "results.csv").exists()


def test_a_sweep_shows_itself_in_a_notebook(relay: str) -> None:
    page = swarmscope.sweep(relay, {"agents": [2, 3]}, seeds=2, jobs=1)._repr_html_()
    assert "<svg" in page
    assert "handed" in page


def test_a_finished_run_has_the_series_that_panes_draw(relay: str) -> None:
    from scenarios.launch import launch

    sim = swarmscope.simulate(relay, {"agents": 3, "laps": 4}, seed=2)
    watched = launch(relay, {"agents": 3, "laps": 4}, 2, record=True)
    watched.finish()
    assert sim.series["handed"] == watched.series["handed"]
    assert sim.series.times == watched.series.times
    assert max(sim.series["handed"]) > 0
    assert sim.series["nothing"] == ()
    assert sim.digest == watched.digest


def test_a_run_shows_itself_in_a_notebook(relay: str) -> None:
    sim = swarmscope.simulate(relay, {"agents": 3}, seed=2)
    page = sim._repr_html_()
    assert "<b>Relay race</b>, seed 2" in page
    assert page.count("<svg") == 1  # pace is NaN, so it has no chart


def test_values_may_be_arrays_and_ranges(relay: str, tmp_path: Path) -> None:
    rows = swarmscope.sweep(
        relay, {"agents": range(2, 4), "latency": numpy.linspace(0.1, 0.2, 2)}, 1, jobs=1, out=tmp_path
    )
    assert [row["params"] for row in rows][1:3] == [{"agents": 2, "latency": 0.2}, {"agents": 3, "latency": 0.1}]


def test_an_unknown_parameter_is_an_error() -> None:
    with pytest.raises(swarmscope.ParameterError, match="did you mean agents"):
        swarmscope.sweep("gossip", {"agent": [1]})


@pytest.mark.parametrize("options", [{"seeds": 0}, {"seeds": [1, 2]}, {"jobs": -1}])
def test_invalid_counts_are_rejected(relay: str, options: dict[str, Any]) -> None:
    with pytest.raises(ParameterError, match="a whole number"):
        swarmscope.sweep(relay, {}, **options)


def test_the_summary_keeps_a_point_at_which_no_run_has_a_value() -> None:
    rows = swarmscope.sweep("gossip", {"agents": 6, "loss": [0, 0.99]}, seeds=2, until=10, jobs=1)
    reached, lost = rows.summary("time_to_all")
    assert (reached["runs"], reached["missing"], lost["runs"], lost["missing"]) == (2, 0, 0, 2)
    assert reached.keys() == lost.keys()
    assert lost["value"] is lost["low"] is lost["median"] is None
    assert rows.findings("time_to_all").format_points().endswith("0, 2 more without a value")


class Modes(swarmscope.SwarmParams, frozen=True, kw_only=True):
    mode: Annotated[Literal["holds", "idle", "undecided", "violates"], swarmscope.param("the outcome")] = "holds"


class Client(swarmscope.Agent):
    def __init__(self, params):
        self.outcome = params.mode

    def on_start(self):
        if self.outcome != "idle":
            self.ctx.returned(self.ctx.invoked("write", self.name, 1))
            call = "delete" if self.outcome == "undecided" else "read"
            self.ctx.returned(self.ctx.invoked(call, self.name), 1 if self.outcome == "holds" else None)


class Outcomes(swarmscope.Scenario):
    name = "outcomes"
    title = "Outcomes"
    Params = Modes
    roles = (swarmscope.Role("c{}", Client, 2),)
    invariants = (swarmscope.read_your_writes(),)


def test_an_invariant_that_checked_nothing_or_has_no_verdict_neither_holds_nor_fails() -> None:
    rows = swarmscope.sweep(Outcomes, {"mode": "holds,idle,undecided,violates"}, seeds=2, jobs=1)
    data = rows.findings("read-your-writes").as_data()
    assert [(point["value"], point["missing"]) for point in data["points"]] == [(1, 0), (None, 2), (None, 2), (0, 0)]
    assert (data["broken"], data["undecided"]) == ({"broke read-your-writes": 2}, {"read-your-writes": 2})
