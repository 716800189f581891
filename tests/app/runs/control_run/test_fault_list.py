"""How `analyze` and the comparison list the commands that a control run leaves out."""

import pytest

from app.runs.control_run.fault_list import MAX_LISTED_FAULTS, list_faults


def test_a_repeated_fault_is_listed_once_with_its_count():
    assert list_faults(["a", "b", "a", "c"]) == "“a” (2 times), “b” and “c”"


def test_faults_beyond_the_limit_are_only_counted():
    faults = [str(number) for number in range(MAX_LISTED_FAULTS + 2)]
    assert list_faults([*faults, faults[0]]).endswith(f"“{MAX_LISTED_FAULTS - 1}” and 2 more faults")


@pytest.mark.parametrize(
    ("fault", "name"),
    [
        ("partition a-01,a-02,a-03,a-04 | a-05,a-06,a-09,a-10,a-11", "“partition a-01…a-04 | a-05,a-06,a-09…a-11”"),
        ("crash r1,r2,c-3,r3", "“crash r1,r2,c-3,r3”"),
        ("crash 1,2,3", "“crash 1,2,3”"),
    ],
)
def test_consecutive_agents_are_named_as_a_range(fault, name):
    assert list_faults([fault]) == name
