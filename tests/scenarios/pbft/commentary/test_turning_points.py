"""Events reports the executions, view changes and checkpoints that the replicas' state shows, when they happen."""

from collections import Counter

import pytest

from scenarios.pbft.protocol.notes import NewView
from scenarios.pbft.queries.observed import Final, Stable, ViewChange
from tests.support.demos import recorded_demo
from tests.support.narration import narrated_notes
from tests.support.stop_facts import assert_gives

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

NUMBERED_BY = {Final: "seq", Stable: "seq", ViewChange: "view", NewView: "view"}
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
    yield from [(Final, seq) for (seq, _), count in blocks.items() if count >= quorum]
    if stable := max([replica.last_stable for replica in replicas]):
        yield Stable, stable
    for replica in replicas:
        if replica.view:
            yield ViewChange, replica.view
        if replica.view and not replica.view_pending:
            yield NewView, replica.view


@pytest.mark.parametrize(("seed", "script", "f"), RUNS)
def test_each_turning_point_is_reported_once_in_the_event_that_causes_it(seed, script, f):
    [sim] = recorded_demo("pbft", seed, script, f=f)
    seen = set()
    for lines in narrated_notes(sim, until=14):
        new = set(turning_points(sim.agents[: 3 * f + 1], 2 * f + 1)) - seen
        reported = []
        for note, text in lines:
            is_quorum = isinstance(note, ViewChange) and note.count > 1
            if (field := NUMBERED_BY.get(type(note))) and not is_quorum:
                number = getattr(note, field)
                reported.append((type(note), number))
                assert_gives(text, number, *[f"r{number % (3 * f + 1)}"] if field == "view" else [])
        assert Counter(reported) == Counter(new), sim.seconds
        seen |= new
    assert {kind for kind, _ in seen} == set(NUMBERED_BY)
