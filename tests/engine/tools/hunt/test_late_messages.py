"""The late strategy exposes code that accepts outdated messages, and keeps to the fault model."""

from itertools import islice

import pytest

from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.search_space import SearchSpace
from scenarios.raft.protocol.server import Server
from scenarios.registry import find
from tests.scenarios.raft.planted import ConfirmsReadsWithOldReplies, CountsOldReplies, CountsOldVotes
from tests.support.planted import Planted, with_fault

pytestmark = pytest.mark.integration


@pytest.mark.parametrize(
    ("bug", "params", "invariant"),
    [
        (CountsOldVotes, {"servers": 3, "prevote": False}, "leader-completeness"),
        (CountsOldReplies, {"servers": 5}, "followers-match"),
        (ConfirmsReadsWithOldReplies, {"servers": 3, "reads": "read-index"}, "responses-are-current"),
    ],
)
def test_an_outdated_reply_exposes_the_bug(bug: type[Server], params: dict[str, object], invariant: str) -> None:
    space = SearchSpace(with_fault(Planted("raft", bug)), params)
    *_, last = islice(Hunter(space, ("late",)).results(), 300)
    assert last.violation is not None
    assert last.violation.invariant == invariant
    assert space.setup(last.schedule.params).run(last.schedule).violation == last.violation

    correct = SearchSpace(find("raft"), params)
    assert correct.setup(last.schedule.params).run(last.schedule).violation is None


def test_only_the_requested_fault_kinds_are_injected() -> None:
    space = SearchSpace(find("raft"), {"servers": 5}, faults=("latency",))
    results = islice(Hunter(space, ("late",)).results(), 20)
    assert {fault.text.split()[0] for result in results for fault in result.schedule.faults} == {"latency"}
