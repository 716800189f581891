"""The main view shows each replica, and explains the merges of concurrent updates."""

import pytest

from engine.views.framing import Framer
from tests.scenarios.crdt.support import concurrently, each_sync, run_crdt


def main_part(sim):
    return sim.scenario.stage(sim).parts[0]


def test_rows_have_values_and_vector_clocks():
    sim = run_crdt(concurrently("remove r1 x", "add r2 y", before="add r1 x"), until=5)
    assert [(row.value, row.clock, row.differs) for row in main_part(sim).rows] == [
        ("{}", (2, 0, 0), False),
        ("{x, y}", (1, 1, 0), True),
        ("{x}", (1, 0, 0), True),
    ]
    assert not main_part(sim).merges


@each_sync
@pytest.mark.parametrize(
    ("type_name", "before", "commands", "outcome", "metadata"),
    [
        ("pn-counter", "", ("add r1 5", "add r2 5"), "they commute", "increments [5, 5, 0]"),
        ("or-set", "add r1 x", ("remove r1 x", "add r2 x"), "the add wins", "tags: x (r2, 1)"),
        ("2p-set", "add r1 x", ("remove r1 x", "add r2 x"), "the remove wins", "tombstones {x}"),
        ("lww-register", "", ("set r2 b", "set r1 a"), "b wins, as its replica id", "timestamp 4.000000s by r2"),
        ("mv-register", "", ("set r1 a", "set r2 b"), "both values are kept", "tags: a (r1, 1), b (r2, 1)"),
        ("rga", "", ("insert r1 0 ab", "insert r2 0 {x}"), "“{x}” goes first", "0 tombstones"),
    ],
)
def test_a_merge_is_explained_once(sync, type_name, before, commands, outcome, metadata):
    sim = run_crdt(concurrently(*commands, before=before), type=type_name, sync=sync)
    [merge] = main_part(sim).merges
    assert merge.outcome.startswith(outcome)
    assert sum(outcome in line.text for line in Framer(sim).event_lines()) == merge.is_conflict
    assert any(outcome in text for text, _ in sim.scenario.detail(sim, merge.key).lines)
    assert (metadata, "dim") in sim.scenario.detail(sim, "r1").lines


@each_sync
def test_sequential_updates_need_no_explanation(sync):
    assert not main_part(run_crdt("add r1 x\nat 2s remove r2 x\nat 4s add r3 x", sync=sync)).merges


@each_sync
def test_the_cause_of_a_merge_is_the_delivery_that_first_combined_its_updates(sync):
    sim = run_crdt(concurrently("remove r1 x", "add r2 x", before="add r1 x"), sync=sync)
    merge = main_part(sim).merges[0]
    event = sim.trace.event(sim.scenario.item_event(sim, merge.key))
    assert (event.kind, event.time) == ("deliver", merge.time)
    assert "resolved" in [note.kind for note in sim.trace.notes if note.index == event.index]
