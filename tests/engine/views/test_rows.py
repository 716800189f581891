"""Rows of the Agents pane whose cells are given by key."""

import pytest

from engine.base.errors import ScenarioError
from engine.base.viewdata.panes import Column
from engine.views.rows import row_of, shown_row
from scenarios.launch import launch
from scenarios.pbft.scenario import Pbft


def cells_by_key(kind):
    sim = launch(kind, {}, 1)
    sim.run(until=3)
    keys = [column.key for column in kind.columns]
    return [dict(zip(keys, shown_row(sim, agent).cells, strict=True)) for agent in sim.present()]


def test_cells_follow_the_order_of_the_columns():
    sim = launch(Pbft, {}, 1)
    row = row_of(sim, sim.agents[0], "idle", {"log": 0, "view": "→2"})
    assert row.cells == ("→2", "", "", "0", "", "", "", "")


def test_a_new_column_is_empty_and_moves_no_value():
    class Extended(Pbft):
        columns = (*Pbft.columns[:2], Column("new", "new"), *Pbft.columns[2:])

    assert cells_by_key(Extended) == [cells | {"new": ""} for cells in cells_by_key(Pbft)]


def test_a_subclass_may_drop_columns_and_keep_the_rows():
    class Reduced(Pbft):
        columns = Pbft.columns[1:2]

    assert cells_by_key(Reduced) == [{"executed": cells["executed"]} for cells in cells_by_key(Pbft)]


def test_an_unknown_key_is_rejected():
    sim = launch(Pbft, {}, 1)
    with pytest.raises(ScenarioError, match="unknown column 'queue'; use one of view, executed, "):
        row_of(sim, sim.agents[0], "idle", {"queue": 1})
