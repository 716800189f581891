"""The deciding event of a bug is the one after which switching it off no longer helps."""

import pytest

from tests.benchmarks.deciding_events import measure
from tests.bugs.catalog import BUGS


@pytest.mark.integration
@pytest.mark.parametrize(("label", "has_one"), [("lease:unlocks-any", True), ("outbox:claim-never-expires", False)])
def test_a_bug_has_a_deciding_event_unless_the_run_recovers_without_it(label, has_one):
    result = measure(next(bug for bug in BUGS if bug.label == label))
    assert (result.has_deciding_event, result.is_listed) == (has_one, has_one)
