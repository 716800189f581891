"""Filtering the views of the panes."""

import pytest

from app.ui.screens.live.controls.view_filter import filter_view
from engine.base.viewdata.main_view import Lifelines
from engine.views.framing import Framer
from scenarios.launch import launch
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.layout import compose


@pytest.mark.parametrize(
    ("scenario", "text", "hidden", "total"),
    [("pbft", "r1", 3, 4), ("scaling", "w-2", 2, 3), ("gossip", "a-1", 0, 0), ("pow", "4", 0, 0)],
)
def test_a_filtered_main_view_keeps_matching_rows_and_can_be_drawn(
    scenario: str, text: str, hidden: int, total: int
) -> None:
    sim = launch(scenario, {}, 7)
    sim.run(until=4)
    view, *found = filter_view(Framer(sim).main_view(), text)
    assert found == [hidden, total]
    assert len(compose(view.parts, 118, 20, DEFAULT_VIEWPORT).lines) == 20


def test_an_agent_keeps_all_its_lines_if_one_matches() -> None:
    sim = launch("auction", {}, 7)
    sim.run(until=9)
    view, _, _ = filter_view(Framer(sim).main_view(), "t-07")
    lines = view.parts[0]
    assert isinstance(lines, Lifelines)
    assert {"c-08", "m-1"} >= {line.name for line in lines.lines if line.name} >= {"c-08"}


def test_the_network_keeps_matching_agents() -> None:
    sim = launch("gossip", {}, 7)
    view, hidden, total = filter_view(Framer(sim).network(), "a-1")
    assert (hidden, total) == (30, 40)
    assert {node.name for node in view.nodes} == {f"a-{number}" for number in range(10, 20)}


def test_metrics_and_events_match_by_their_text() -> None:
    sim = launch("pbft", {}, 7, "at 1s crash r3")
    sim.run(until=2)
    events, _, _ = filter_view(Framer(sim).event_lines(), "crashed")
    assert [line.text[:10] for line in events] == ["r3 crashed"]
    metrics, _, total = filter_view(sim.scenario.metric_views(sim), "latency")
    assert 0 < len(metrics) < total
