"""The main view, its details and the theory lines."""

import pytest

from engine.base.viewdata.main_view import KeyCopy
from tests.scenarios.quorum.support import preference_list, run
from widgets.main_view.layout import compose


def test_the_view_shows_what_each_node_holds():
    first, second, third, fourth, fifth = preference_list(run(nodes=5))
    sim = run(f"at 0s put c1 x a\nat 2s crash {first}\nat 2s delete c2 x", nodes=5, sloppy=True)
    assert {node.name: node.copies[0] for node in sim.scenario.stage(sim).parts[0].nodes} == {
        first: KeyCopy("a", "stale", "[1,0,0]"),
        second: KeyCopy("†", "latest", "[1,1,0]"),
        third: KeyCopy("†", "latest", "[1,1,0]"),
        fourth: KeyCopy("†", "hint", "[1,1,0]"),
        fifth: None,
    }
    assert (f"{first} is stale: it has a", "warn") in sim.scenario.detail(sim, "key x").lines


def test_a_large_ring_counts_the_keys_and_nodes_that_do_not_fit():
    sim = run(until=0.5, nodes=60, tokens=16, keys=100, rate=1)
    text = "\n".join("".join(text for text, _ in line) for line in compose(sim.scenario.stage(sim).parts, 78, 12).lines)
    assert "keys: 97 more, nodes: 51 more" in text


@pytest.mark.parametrize(
    ("params", "expected"),
    [
        ({}, 0),
        ({"r": 1, "w": 1}, None),
        ({"sloppy": True}, None),
        ({"n": 5, "r": 2, "w": 2, "fanout": "quorum", "read_repair": False, "anti_entropy": 0, "clients": 1}, 0.3),
    ],
)
def test_the_staleness_formula_is_shown_only_where_it_applies(params, expected):
    sim = run(nodes=5, **params)
    assert sim.scenario.theories(sim, {})["stale_rate"].value == expected


def test_the_availability_line_follows_the_mix_of_operations():
    sim = run("get c1 x\nput c1 x a", r=1, w=3, uptime=0.9)
    assert sim.scenario.theories(sim, {})["availability"].value == pytest.approx((0.999 + 0.729) / 2)
