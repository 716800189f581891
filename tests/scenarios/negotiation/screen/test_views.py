"""The wait-for graph, the tables, the status line and the theory of each mode."""

import networkx
import pytest

from engine.base.streams import Stream
from engine.declarations.stories import obstacle_of
from scenarios.negotiation.commentary.tutorials import BANKER_EXAMPLE, MAX_MIN_EXAMPLE
from scenarios.negotiation.queries.wait_for import strong_components
from tests.scenarios.negotiation.support import TABLE, run
from widgets.kit.text import line_cells
from widgets.main_view.layout import compose


def parts(sim):
    return sim.scenario.stage(sim).parts


def status_line(sim):
    return max(sim.scenario.headlines(sim), key=lambda headline: headline.rank).texts[0]


def test_strong_components_agree_with_networkx():
    for seed in range(30):
        rng = Stream(seed, "graph")
        graph = {node: rng.sample(range(8), rng.below(3)) for node in range(8)}
        expected = networkx.strongly_connected_components(networkx.DiGraph(graph))
        assert sorted(map(sorted, strong_components(graph))) == sorted(map(sorted, expected))


def test_a_deadlock_is_a_highlighted_cycle_until_a_member_crashes():
    sim = run(until=2, **TABLE, policy="first-come", agents=3)
    graph, forks = parts(sim)
    assert [(edge.source, edge.target, edge.label, edge.status) for edge in graph.edges] == [
        (0, 1, "fork-1", "deadlock"),
        (1, 2, "fork-2", "deadlock"),
        (2, 0, "fork-0", "deadlock"),
    ]
    assert [(row.holders[0].name, row.queue) for row in forks.rows] == [("p0", "p2"), ("p1", "p0"), ("p2", "p1")]
    assert obstacle_of(sim).agents == (0, 1, 2)
    assert ("waits for fork-1, held by p1", "warn") in sim.scenario.detail(sim, "p0").lines
    sim.apply("crash p1")
    graph, forks = parts(sim)
    assert {node.status for node in graph.nodes} == {"none"}
    assert forks.rows[1].holders[0].is_down
    assert status_line(sim).startswith("p1 is down · its lease on fork-1 expires in 3.")


def test_the_bankers_table_has_a_safe_order():
    table = parts(run("at 1s request p1 1/0/2\nat 2s request p0 0/2/0", until=3, **BANKER_EXAMPLE))[1]
    lines = [text for text, _ in table.lines]
    assert lines[1].split() == ["p0", "0/1/0", "7/4/3", "0/2/0", "unsafe"]
    assert lines[-2].split() == ["free", "2/3/0"]
    assert lines[-1].startswith("safe order: p1, ")


def test_the_offers_are_listed_newest_first():
    bars, _ = parts(run("at 0s byzantine a greedy", mode="bargaining"))
    assert [(row.text, row.about) for row in bars.rows] == [("64.3%", "accepted"), ("85.7%", "rejected")]


@pytest.mark.parametrize(
    ("params", "metric", "value"),
    [
        ({"mode": "bargaining"}, "proposer_share", 5 / 7),
        (MAX_MIN_EXAMPLE, "fairness", 0.9866),
        ({**TABLE, "first_fork": "random"}, "deadlocks", 2 / 32),
    ],
)
def test_the_theory_is_withheld_after_a_fault_that_it_does_not_cover(params, metric, value):
    sim = run(until=0.1, **params)
    assert sim.scenario.theories(sim, {})[metric].value == pytest.approx(value, abs=5e-5)
    sim.apply("leave 1")
    assert sim.scenario.theories(sim, {})[metric].withheld == "leave since 100ms"


@pytest.mark.integration
@pytest.mark.parametrize(
    "params",
    [
        BANKER_EXAMPLE,
        MAX_MIN_EXAMPLE,
        {"mode": "bargaining"},
        {**TABLE, "agents": 70},
        {"agents": 60, "capacity": "計算機:4,gpu:2.5"},
    ],
)
def test_every_mode_fits_any_pane(params):
    sim = run("at 1s join", until=2.5, **params)
    for width, height in [(4, 1), (28, 2), (58, 6), (80, 11), (120, 18), (200, 30)]:
        picture = compose(parts(sim), width, height)
        assert len(picture.lines) == height
        assert all(line_cells(line) <= width for line in picture.lines)
    assert all(sim.scenario.agent_row(sim, agent).state for agent in sim.agents)
    assert sim.scenario.metric_views(sim)
