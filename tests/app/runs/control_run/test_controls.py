"""Which control run belongs to a fault period."""

import pytest

from app.runs.control_run.controls import ControlRuns
from engine.base.commands.grammar import parse
from tests.app.runs.control_run.support import history_of


def test_faults_at_the_same_event_of_two_branches_have_their_own_controls():
    history = history_of("gossip", 1, "", 1, {"agents": 3, "update_interval": 2.0})
    controls, faults = ControlRuns(history), []
    for command in ("crash a-01", "crash a-02"):
        history.go_to(3)
        history.apply(parse(command), fork=True)
        faults += controls.current.period.faults
    assert faults == ["crash a-01", "crash a-02"]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("seconds", "is_shown"), [(11.9, True), (23, False)])
def test_after_a_harmless_fault_a_control_counts_for_a_window_or_two(seconds, is_shown):
    history = history_of("gossip", 1, "at 1s loss 5%; at 2s loss 0%", seconds, {"agents": 3, "update_interval": 2.0})
    controls = ControlRuns(history)
    assert controls.catch_up(1)
    assert (controls.current is not None) == is_shown
