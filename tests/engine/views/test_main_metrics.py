"""The metrics that each featured scenario shows until the Metrics pane is zoomed."""

import pytest
from msgspec.structs import replace

from engine.declarations.metric_rows import metric_rows
from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from tests.support.demos import demo, recorded_demo
from widgets.metrics.pane import main_metrics


def labels(sim):
    return [row.label for row in main_metrics(sim.scenario.metric_views(sim))]


@pytest.mark.parametrize(
    ("name", "first"),
    [
        ("gossip", ["coverage", "time to all"]),
        ("auction", ["tasks done", "past deadline", "task wait"]),
        ("pow", ["height", "confirmed", "stale rate", "block time"]),
        ("pbft", ["answered", "view changes", "latency p50"]),
        ("scaling", ["tasks done", "tasks lost", "tasks shed", "latency p95"]),
    ],
)
def test_work_done_work_failed_and_delay_come_first(name, first):
    assert labels(demo(name))[: len(first)] == first


@pytest.mark.parametrize(
    ("name", "params", "label"),
    [
        ("gossip", {"protocol": "rumour"}, "residue"),
        ("gossip", {"timing": "rounds"}, "rounds to all"),
        ("auction", {"mode": "single-item"}, "mean price"),
        ("auction", {"mode": "neighbours"}, "messages/task"),
        ("pow", {"attacker": "selfish"}, "attacker"),
        ("pow", {"attacker": "double-spend"}, "frauds"),
        ("pow", {"retarget": 20}, "difficulty"),
    ],
)
def test_a_metric_is_shown_only_with_the_parameters_that_it_applies_to(name, params, label):
    assert label not in labels(demo(name))
    assert label in labels(demo(name, **params))


@pytest.mark.integration
def test_pbft_shows_rejected_messages_once_there_are_any():
    sim = demo("pbft")
    assert "rejected" not in labels(sim)
    sim.apply("byzantine r3 forger")
    sim.run(until=2)
    assert "rejected" in labels(sim)


def test_a_scenario_without_metrics_shows_its_message_counts():
    sim = launch("gossip", {"agents": 4, "loss": 0.3}, 1)
    sim.scenario.metrics = ()
    sim.run(until=3)
    rows = {row.label: int(row.value) for row in metric_rows(sim)}
    assert rows == {f"messages {fate}": sim.messages[fate] for fate in ("sent", "delivered", "dropped", "duplicated")}
    assert rows["messages dropped"]


@pytest.mark.parametrize(
    ("pinned", "expected"), [("", "acdefg"), ("bh", "abcdeh"), ("z", "acdefg"), ("abcdefg", "abcdefg")]
)
def test_six_metrics_are_shown_with_the_pinned_ones_and_without_other_secondary_ones(pinned, expected):
    row, *_ = metric_rows(launch("gossip", {"agents": 2}, 1))
    rows = tuple([replace(row, name=name, secondary=name == "b") for name in "abcdefgh"])
    assert "".join([one.name for one in main_metrics(rows, tuple(pinned))]) == expected


@pytest.mark.parametrize("name", ["hierarchy", "scheduling", "delegation", "workflow"])
def test_an_endless_run_has_no_row_for_its_makespan(name):
    for sim in recorded_demo(name):
        assert "makespan" in sim.metrics()
        assert "makespan" not in [row.name for row in sim.scenario.metric_views(sim)]
    for sim in launch_sides(find(name), {}, 1)[1:]:
        assert "makespan" in [row.name for row in sim.scenario.metric_views(sim)]


@pytest.mark.parametrize(("name", "luck"), [("pow", "mining"), ("hybrid", "mining"), ("pbft", "")])
def test_the_rows_of_a_scenario_that_mines_include_luck(name, luck):
    sim = demo(name)
    assert {row.luck for row in sim.scenario.metric_views(sim)} == {luck}
