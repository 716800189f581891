"""Events reports the executions, view changes and checkpoints that the replicas' state shows, when they happen."""

import re
from collections import Counter

import pytest

from tests.support.demos import recorded_demo
from tests.support.narration import narrated_steps

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

PATTERNS = {
    "executed": r"Seq (\d+) executed by a quorum",
    "view requested": r"view change to view (\d+) \(primary r(\d+)\)",
    "view started": r"View (\d+) started with primary r(\d+)",
    "stable": r"Checkpoint (\d+) is stable",
}
RUNS = [
    (255404, "at 1.305s crash r0", 1),
    (1, "at 1s partition r0,r1,c-1 | *\nat 5s heal", 1),
    (2, "at 0.93s crash r1,r2\nat 4.54s restart r2", 1),
    (3, "at 1s freeze r0\nat 7s thaw r0", 1),
    (4, "at 1s byzantine r0 equivocator", 1),
    (5, "at 1s crash r0,r1", 2),
]


def turning_points(replicas, quorum):
    """Yield the turning points that the current state of the `replicas` proves."""
    blocks = Counter([(one.block.seq, one.block.id) for replica in replicas for one in replica.chain])
    yield from [("executed", seq) for (seq, _), count in blocks.items() if count >= quorum]
    if stable := max([replica.last_stable for replica in replicas]):
        yield "stable", stable
    for replica in replicas:
        if replica.view:
            yield "view requested", replica.view, replica.view % len(replicas)
        if replica.view and not replica.view_pending:
            yield "view started", replica.view, replica.view % len(replicas)


@pytest.mark.parametrize(("seed", "script", "f"), RUNS)
def test_each_turning_point_is_reported_once_in_the_event_that_causes_it(seed, script, f):
    [sim] = recorded_demo("pbft", seed, script, f=f)
    seen = set()
    for lines in narrated_steps(sim, until=14):
        new = set(turning_points(sim.agents[: 3 * f + 1], 2 * f + 1)) - seen
        matches = [(kind, re.search(pattern, line)) for line in lines for kind, pattern in PATTERNS.items()]
        reported = [(kind, *map(int, match.groups())) for kind, match in matches if match]
        assert sorted(reported) == sorted(new), sim.seconds
        seen |= new
    assert {kind for kind, *_ in seen} == set(PATTERNS)
