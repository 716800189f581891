"""Which control run belongs to a fault period."""

from __future__ import annotations

import pytest

from app.runs.control_run.controls import ControlRuns
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from tests.app.runs.control_run.support import history_of


def test_faults_at_the_same_event_of_two_branches_have_their_own_controls():
    history = history_of("gossip", 1, "", 1, {"agents": 3, "update_interval": 2.0})
    controls, faults = ControlRuns(history), []
    for command in ("crash a-01", "crash a-02"):
        history.go_to(3)
        history.apply(parse(command), fork=True)
        faults += controls.current.period.faults
    assert faults == ["crash a-01", "crash a-02"]


@pytest.mark.parametrize(("time", "is_shown"), [(3 * SECOND, True), (3 * SECOND + 1, False)])
def test_after_a_repair_a_control_counts_for_as_long_as_the_fault_lasted(time, is_shown):
    history = history_of(
        "gossip", 1, "at 1s loss 5%; at 2s loss 0%", time / SECOND, {"agents": 3, "update_interval": 2.0}
    )
    assert (ControlRuns(history).current is not None) == is_shown
