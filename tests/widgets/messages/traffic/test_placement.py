"""The placement of agents, names and clusters in the network drawing."""

from msgspec.structs import replace

from tests.support import views as make
from widgets.kit.text import cells
from widgets.messages.traffic.placement import place


def test_each_agent_gets_its_own_cell_inside_the_drawing() -> None:
    for agents in (3, 60, 200):
        view = make.network_view(agents, 0)
        positions = place(view.layout, view.nodes, 90, 30).positions
        assert len(set(positions.values())) == agents
        assert all(0 <= x < 90 and 0 <= y < 30 for x, y in positions.values())


def test_a_leaders_crown_moves_no_agent() -> None:
    view = make.network_view(7, 0)
    layout, (first, *others) = replace(view.layout, is_round=True), [replace(node, label="") for node in view.nodes]
    before, after = (place(layout, (replace(first, label=sign), *others), 40, 10) for sign in ("", "♛"))
    assert before.positions == after.positions


def test_a_gap_lies_between_the_sides_however_wide_the_margin() -> None:
    view = make.network_view(2, 0)
    layout = replace(view.layout, is_round=True, positions={0: (0.0, 0.5), 1: (0.4, 0.5)}, gaps=(0.2,))
    placement = place(layout, view.nodes, 36, 10)
    assert all(placement.positions[0][0] < x < placement.positions[1][0] for x in placement.gaps) and placement.gaps


def test_names_overlap_neither_one_another_nor_agents() -> None:
    view = make.network_view(60, 0)
    placement = place(view.layout, view.nodes, 98, 38)
    taken = list(placement.positions.values())
    for x, y, text in placement.names.values():
        taken += [(x + index, y) for index in range(cells(text))]
    assert len(placement.names) > 50
    assert len(taken) == len(set(taken))


def test_names_are_left_out_where_they_would_crowd() -> None:
    view = make.network_view(60, 0)
    assert place(view.layout, view.nodes, 40, 10).names == {}


def test_members_of_a_cluster_are_placed_together() -> None:
    view = make.network_view(1000, 0)
    placement = place(view.layout, view.nodes, 98, 38)
    assert placement.is_clustered
    assert len(set(placement.positions.values())) == 1000
    assert [text for _, _, text in placement.cluster_labels][:2] == ["c1", "c2"]
    xs = [placement.positions[agent][0] for agent in view.layout.clusters[0][1]]
    assert max(xs) - min(xs) <= 16


def test_each_agent_is_in_exactly_one_cell_when_cells_are_shared() -> None:
    view = make.network_view(1000, 0)
    placement = place(view.layout, view.nodes, 40, 12)
    assert len(placement.positions) == 1000
    assert (
        sum(len(crowd) for crowd in placement.shared_cells.values())
        + sum(spot not in placement.shared_cells for spot in placement.positions.values())
        == 1000
    )
