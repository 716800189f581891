"""The columns that the agents' table chooses for its width."""

import pytest

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, AgentsView, Column
from widgets.agents.columns import ColumnWidths


def measured(columns, *cells, state="informed", names=("a-1", "a-2")):
    """Return the widths for agents that have these cells. With one tuple, all agents have the same."""
    rows = tuple(
        AgentRow(index, name, "", Health.UP, state, cells[index % len(cells)]) for index, name in enumerate(names)
    )
    widths = ColumnWidths(columns)
    widths.measure_names(rows)
    widths.measure(AgentsView(columns, rows), rows)
    widths.find_varying(rows)
    return widths


def titles(layout):
    return [field.title for field in (*layout.pinned, *layout.others)]


@pytest.mark.parametrize(("width", "shown"), [(40, ["alpha", "beta"]), (25, ["alpha"]), (19, ["beta"]), (14, [])])
def test_a_narrow_table_has_the_first_columns_that_fit(width, shown):
    widths = measured((Column("a", "alpha", width=8), Column("b", "beta", width=4)), ("1", "2"))
    assert titles(widths.fit(width)) == shown


def test_a_column_in_which_agents_differ_comes_first_and_an_empty_one_is_left_out():
    widths = measured(
        tuple(Column(name, name) for name in ("empty", "same", "differs")), ("", "1", "1"), ("", "1", "2")
    )
    assert titles(widths.fit(25)) == ["differs"]
    assert titles(widths.fit(80)) == ["same", "differs"]


def test_a_secondary_column_needs_a_wide_table():
    widths = measured((Column("a", "alpha", is_secondary=True),), ("1",))
    assert (titles(widths.fit(35)), titles(widths.fit(51))) == ([], ["alpha"])


def test_only_a_pinned_column_is_shown_without_a_header():
    widths = measured((Column("a", "alpha"), Column("tip", "tip", is_pinned=True)), ("1", "#12 d3fe"))
    assert titles(widths.fit(80, has_header=False)) == ["tip"]
    assert not widths.needs_header


def test_a_pinned_text_replaces_the_state_where_not_both_fit_but_a_number_does_not():
    text = measured((Column("tip", "tip", is_pinned=True),), ("#12 d3fe",))
    assert [text.fit(width).is_value_first for width in (21, 22)] == [True, False]
    number = measured((Column("lag", "lag", "right", is_pinned=True),), ("12345678",))
    assert number.needs_header and not number.fit(21).is_value_first


def test_a_column_grows_with_its_values():
    widths = measured((Column("log", "log", "right", 4),), ("123456",))
    assert widths.fit(40).others[0].width == 6


def test_the_states_begin_after_the_longest_name():
    widths = measured((), (), state="not in the pool", names=("coordinator", "w-1", "w-2"))
    assert [(widths.fit(width).name, widths.fit(width).state) for width in (23, 40)] == [(11, 10), (11, 15)]
