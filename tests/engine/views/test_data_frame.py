"""The rows of `Simulation.to_frame`, and the plain `repr`. tests/external checks the frames themselves."""

import sys

import pytest

import swarmscope
from engine.views.data_frame import sample_rows


def test_each_row_has_the_metrics_of_its_time():
    rows = sample_rows(swarmscope.simulate("gossip", {"agents": 12}, until=3))
    assert (rows[0]["time"], rows[-1]["time"]) == (0.0, 3.0)
    for row in rows[len(rows) // 2], rows[-1]:
        assert row["coverage"] == swarmscope.simulate("gossip", {"agents": 12}, until=row["time"]).metrics()["coverage"]


def test_a_metric_is_missing_until_it_has_a_value():
    rows = sample_rows(swarmscope.simulate("pbft", until=2))
    assert rows[0]["commit_latency_p50"] is None and rows[-1]["commit_latency_p50"] > 0


def test_to_frame_names_the_library_to_install(monkeypatch):
    monkeypatch.setitem(sys.modules, "pandas", None)
    monkeypatch.setitem(sys.modules, "polars", None)
    with pytest.raises(ImportError, match=r"needs the package pandas; install it with: .*pip install .*pandas"):
        swarmscope.simulate("gossip", events=1).to_frame()


def test_repr_summarizes_the_run():
    sim = swarmscope.simulate("gossip", {"agents": 12}, seed=7, until=2.5)
    counts = f"{sim.events} events, {sim.messages['sent']} messages sent"
    assert repr(sim) == f"<Simulation gossip: seed 7, 12 agents, time 2.5s, {counts}>"
