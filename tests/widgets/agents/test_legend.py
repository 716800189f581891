"""The legend of the agents' grid."""

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow
from widgets.agents.legend import draw_legend


def meaning_of(*states: str, category: str = "") -> str:
    rows = [AgentRow(index, "", "", Health.UP, state, category=category) for index, state in enumerate(states)]
    (line,), _ = draw_legend(rows, 40, 1)
    return line[-1][0]


def test_the_states_of_one_category_share_its_name():
    assert meaning_of("runs t1", "runs t2", "runs t3", category="busy") == "busy"


def test_a_state_without_a_category_is_shown_unchanged():
    assert meaning_of("phase 1", "phase 2, late") == "phase 1 or phase 2, late"
