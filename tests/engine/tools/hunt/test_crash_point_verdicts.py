"""A search ends the crashes that wait for a point with its repairs, and says where its crashes fell."""

import pytest

from app.entry.commandline.cli import main
from engine.base.duration import MILLISECOND
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from tests.support.crash_points import Payments
from tests.support.paths import ROOT


def test_a_crash_that_still_waits_at_the_repairs_is_not_a_liveness_violation():
    schedule = Schedule(0, {}, (Fault(0, "crash payer at after-send"),), 500 * MILLISECOND)
    result = SearchSpace(Payments, {}).base.run(schedule)
    assert result.violation is None and [repair.text for repair in result.repairs] == ["crash * at never"]


@pytest.mark.integration(everywhere=True)
def test_a_pass_names_the_points_at_which_agents_crashed(capsys):
    file = str(ROOT / "tests" / "support" / "crash_points.py")
    assert main(["hunt", file, "--budget", "40", "--jobs", "1", "--faults", "crash", "--invariant", "all-paid"]) == 0
    report = capsys.readouterr().out
    assert "crash at after-send" in report and "No crash fell inside a handler" not in report


def test_a_pass_says_that_no_crash_fell_inside_a_handler(capsys):
    assert main(["hunt", "gossip", "--budget", "5", "--jobs", "1", "--faults", "crash"]) == 0
    assert "No crash fell inside a handler" in capsys.readouterr().out
