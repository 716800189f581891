from engine.base.viewdata.panes import StateChange
from widgets.inspector.value_diff import format_state_change


def test_a_change_that_rounding_hides_gives_the_value_once():
    line = format_state_change(StateChange("timeout", "0.582 s", "0.582 s"))
    assert "".join(text for text, _ in line) == "0.582 s (changed slightly)"
