"""The main view, its details and the theory lines."""

import pytest

from engine.base.viewdata.main_view import KeyCopy
from scenarios.quorum.screen.views import hash_ring
from tests.scenarios.quorum.support import preference_list, run
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose


def test_the_view_shows_what_each_node_holds():
    first, second, third, fourth, fifth = preference_list(run(nodes=5))
    sim = run(f"at 0s put c1 x a\nat 2s crash {first}\nat 2s delete c2 x", nodes=5, sloppy=True)
    assert {node.name: node.copies[0] for node in hash_ring(sim).nodes} == {
        first: KeyCopy("a", "stale", "clock 1,0,0"),
        second: KeyCopy("deleted", "latest", "clock 1,1,0"),
        third: KeyCopy("deleted", "latest", "clock 1,1,0"),
        fourth: KeyCopy("deleted", "hint", "clock 1,1,0"),
        fifth: None,
    }
    assert (f"{first} is stale: it has a", "warn") in sim.scenario.detail(sim, "key x").lines


def rows(sim):
    lines = text_lines(compose(sim.scenario.stage(sim).parts, 78, 12))
    return [" ".join(line.split()) for line in lines if line.strip()]


def test_the_default_view_shows_which_replicas_answered_and_what_they_hold():
    sim = run("at 0s put c1 x a\nat 1s crash n3\nat 1s put c1 x b\nat 2s crash n2\nat 2s get c2 x", nodes=3, until=9)
    assert rows(sim)[1:4] == [
        "c1 put x ✓ b 1.3s n1 answered ✕ n2 answered ✕ n3 no answer",
        "c2 get x ✗ timed out n1 answered ✕ n2 no answer ✕ n3 no answer",
        "c3 idle",
    ]
    assert "x n1 b ✕ n2 b ✕ n3 a, stale" in rows(sim)


def test_a_replica_that_only_lacks_a_concurrent_write_is_not_stale():
    script = "at 0s put c1 x a\nat 1s partition n1,c1 | n2,c2 | n3\nat 1s put c1 x b\nat 2s put c2 x c"
    sim = run(script, r=1, w=1, until=5)
    assert "x n1 b, lacks c n2 c, lacks b n3 a, stale" in rows(sim)
    assert sorted([text for text, _ in sim.scenario.detail(sim, "key x").lines[-3:]]) == [
        "n1 lacks the concurrent write c",
        "n2 lacks the concurrent write b",
        "n3 is stale: it has a",
    ]
    zoomed = "\n".join(text_lines(compose((hash_ring(sim),), 78, 12)))
    assert all(text in zoomed for text in ("● b, lacks c", "● c, lacks b", "○ a"))
    assert next(iter(sim.scenario.headlines(sim))).texts[-1] == "replicas of x disagree"


def test_a_request_in_flight_is_pending():
    sim = run("at 1s get c1 x", nodes=3, until=1.001)
    assert rows(sim)[1] == "c1 get x in progress n1 pending n2 pending n3 pending"


def test_a_large_ring_counts_the_keys_and_nodes_that_do_not_fit():
    sim = run(until=0.5, nodes=60, tokens=16, keys=100, rate=1)
    text = "\n".join("".join(text for text, _ in line) for line in compose((hash_ring(sim),), 78, 12).lines)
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
