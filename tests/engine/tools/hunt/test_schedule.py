"""The order of the faults in a schedule, and the time of their repair."""

import pytest

from engine.tools.hunt.schedule import CorpusEntry, Fault, Schedule

FAULTS = Fault(10, "crash b"), Fault(20, "crash a"), Fault(30, "heal")


@pytest.mark.parametrize(("repair_at", "expected"), [(0, 31), (30, 31), (50, 50)])
def test_faults_are_sorted_and_the_repair_follows_the_last_one(repair_at, expected):
    assert Schedule(1, repair_at=repair_at).with_faults(reversed(FAULTS)) == Schedule(1, {}, FAULTS, expected)


def test_the_prior_faults_include_one_at_the_time_of_the_entry():
    assert CorpusEntry(Schedule(1, faults=FAULTS), 20).prior_faults == list(FAULTS[:2])
