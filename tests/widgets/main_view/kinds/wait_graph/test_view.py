"""The wait-for graph: its arrows, its highlighted cycles, and the nodes that it leaves out."""

import re

import pytest

from engine.base.tone import Health
from engine.base.viewdata.main_view import WaitEdge, WaitGraph, WaitNode
from scenarios.launch import launch
from scenarios.negotiation.screen import views
from tests.widgets.main_view.support import inks_of, text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.wait_graph import view as wait_graph


def node(number, status="none", health=Health.UP):
    return WaitNode(number, f"p{number}", health, "waiting", "warn", status)


def draw(nodes, edges=(), width=70, height=11):
    return wait_graph.draw(WaitGraph("graph", tuple(nodes), tuple(edges)), width, height, DEFAULT_VIEWPORT)


def test_an_arrow_points_at_the_holder_and_names_the_resource():
    text = "\n".join(text_lines(draw([node(0), node(1)], [WaitEdge(0, 1, "gpu")])))
    assert "▶" in text and "◀" not in text and "gpu" in text
    assert "◀" in "\n".join(text_lines(draw([node(0), node(1)], [WaitEdge(1, 0)])))


def test_a_deadlock_is_marked_by_glyph_and_colour():
    edges = [WaitEdge(0, 1, "gpu", "deadlock"), WaitEdge(1, 0, "cpu", "deadlock"), WaitEdge(2, 0, "disk")]
    picture = draw([node(0, "deadlock"), node(1, "deadlock"), node(2)], edges, height=16)
    text = "\n".join(text_lines(picture))
    assert all(part in text for part in ("↻ deadlock", "↻ p0", "↻ p1", "• p2", "gpu", "cpu"))
    assert inks_of(picture, "p0") == {"bad!/reverse"}


def test_every_edge_of_a_ring_keeps_its_label():
    edges = [WaitEdge(number, (number + 1) % 5, f"fork-{number}") for number in range(5)]
    assert "\n".join(text_lines(draw(map(node, range(5)), edges, width=57, height=19))).count("fork-") == 5


def test_states_are_shown_only_if_there_is_room():
    nodes = [node(0), node(1), node(2, health=Health.CRASHED)]
    wide, narrow = ("\n".join(text_lines(draw(nodes, width=width))) for width in (70, 30))
    assert wide.count("waiting") == 2 and "✕ p2 down" in wide
    assert "waiting" not in narrow and "✕ p2" in narrow


def test_a_crowded_ring_keeps_the_cycle_and_counts_the_rest():
    picture = draw([node(number, "cycle" if number >= 38 else "none") for number in range(40)], width=38)
    lines = text_lines(picture)
    assert {"p38", "p39"} <= {item.key for item in picture.items}
    assert f"{40 - len(picture.items)} more" in lines[0]
    assert all(lines[item.y][item.x + 2 : item.x + item.width] == item.key for item in picture.items)


NORTH, EAST, SOUTH, WEST = (0, -1), (1, 0), (0, 1), (-1, 0)
ARMS = {NORTH: "│┃╰┗╯┛├┣┤┫┴┻", EAST: "─━╰┗╭┏├┣┬┳┴┻", SOUTH: "│┃╭┏╮┓├┣┤┫┬┳", WEST: "─━╯┛╮┓┤┫┬┳┴┻"}
HEADS = {"▲": NORTH, "▶": EAST, "▼": SOUTH, "◀": WEST}


def followed_edges(picture):
    """Read the edges from the text alone, as a viewer does: follow the line behind each arrowhead to its plain ends."""
    text = {(x, y): glyph for y, line in enumerate(text_lines(picture)) if y for x, glyph in enumerate(line)}
    nodes = {(x, item.y): item.key for item in picture.items for x in range(item.x - 1, item.x + item.width + 1)}
    edges = set()
    for (x, y), head in [(cell, HEADS[glyph]) for cell, glyph in text.items() if glyph in HEADS]:
        target, walkers = nodes[x + head[0], y + head[1]], [((x, y), (-head[0], -head[1]))]
        while walkers:
            (x, y), (dx, dy) = walkers.pop()
            cell, back = (x + dx, y + dy), (-dx, -dy)
            glyph = text.get(cell, " ")
            if cell in nodes:
                edges.add((nodes[cell], target))
            elif glyph in "│┃─━":  # straight on, also across another line
                walkers.append((cell, (dx, dy)))
            elif glyph not in HEADS:
                assert glyph in ARMS[back], f"the line breaks off at {cell}"
                walkers += [(cell, arm) for arm, glyphs in ARMS.items() if glyph in glyphs and arm != back]
    return edges


@pytest.mark.parametrize("count", [2, 3, 5, 8, 14])
@pytest.mark.parametrize("size", [(36, 12), (56, 16)])
def test_a_cycle_can_be_followed(count, size):
    edges = [WaitEdge(number, (number + 1) % count, status="deadlock") for number in range(count)]
    picture = draw([node(number, "deadlock") for number in range(count)], edges, *size)
    assert followed_edges(picture) == {(f"p{edge.source}", f"p{edge.target}") for edge in edges}
    assert not re.search("[\u2800-\u28ff│─]", "".join(text_lines(picture)[1:]))


def test_agents_that_wait_for_the_same_holders_share_a_line():
    edges = [WaitEdge(source, target, "cpu") for source in (2, 3, 4) for target in (0, 1)]
    text = "".join(text_lines(draw(map(node, range(5)), edges))[1:])
    assert text.count("cpu") == 1 and len(re.findall("[▲▶▼◀]", text)) == 2


@pytest.mark.integration
@pytest.mark.parametrize("size", [(36, 12), (56, 14)])
def test_every_edge_of_a_run_can_be_followed(size, monkeypatch):
    monkeypatch.setattr(wait_graph, "_MAX_LABEL_WIDTH", 0)
    sim = launch("negotiation", {"jobs": 0}, 3)
    most_edges = 0
    for step in range(1, 80):
        sim.run(until=step / 2)
        graph = views.wait_graph(sim)
        expected = {(sim.names[edge.source], sim.names[edge.target]) for edge in graph.edges}
        assert followed_edges(wait_graph.draw(graph, *size, DEFAULT_VIEWPORT)) == expected
        most_edges = max(most_edges, len(expected))
    assert most_edges >= 6


def test_edges_without_a_route_are_counted():
    edges = [WaitEdge(a, b, f"r{a}{b}") for a in range(8) for b in range(8) if a != b]
    picture = draw(map(node, range(8)), edges, height=8)
    hidden = int(re.search(r"(\d+) edges hidden", text_lines(picture)[0])[1])
    assert hidden + len(re.findall("[▲▶▼◀]", "".join(text_lines(picture)[1:]))) == len(edges)
