"""A ring buffer holds the tail of a list across saves and loads, and decodes pages only on access."""

import pickle

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.errors import CommandError
from engine.runtime.trace.ring import CAPACITY, PAGE, RingBuffer
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.raft.protocol.client import Answered
from scenarios.raft.protocol.notes import Received

AMOUNTS = st.sampled_from([0, 1, 2, PAGE - 1, PAGE, PAGE + 1, CAPACITY - PAGE, CAPACITY - 1, CAPACITY, CAPACITY + 1])


@pytest.mark.integration
@settings(max_examples=60, deadline=None)
@given(st.lists(st.tuples(AMOUNTS, st.sampled_from(["save", "load", "look"]), st.integers(0, CAPACITY)), max_size=12))
def test_a_ring_buffer_equals_the_tail_of_a_list(steps: list[tuple[int, str, int]]) -> None:
    ring, model = RingBuffer[tuple[int, int]](), list[tuple[int, int]]()
    saved = [(pickle.dumps(ring.state()), model.copy())]
    for step, (amount, what, where) in enumerate(steps):
        for number in range(ring.total + 1, ring.total + amount + 1):
            model.append((number, step))  # another future has other items
            ring.put(number, model[-1])
        ring.total += amount
        if what == "save":
            saved.append((pickle.dumps(ring.state()), model.copy()))
        elif what == "load":
            state, model[:] = saved[-1 - where % len(saved)]
            ring.load(pickle.loads(state))
        elif model:
            assert ring[where % len(ring)] == model[-CAPACITY:][where % len(ring)]
    assert list(ring) == model[-CAPACITY:]
    assert list(ring.newest(PAGE + 1)) == [(item[0], item) for item in model[::-1][: PAGE + 1]]


@pytest.mark.integration
def test_views_of_a_restored_run_leave_most_pages_unread_if_their_notes_have_no_text(monkeypatch) -> None:
    monkeypatch.setattr(Received, "event_text", "")  # Events reads every note that it counts
    monkeypatch.delattr(Answered, "get_event_text")
    sim = launch("raft", {"clients": 5, "rate": 1000.0}, 7)
    sim.apply("at 3s crash s1")
    sim.run(events=3 * CAPACITY)
    before = Framer(sim).event_lines(), sim.scenario.stage(sim)
    sim.restore(sim.checkpoint())
    assert (Framer(sim).event_lines(), sim.scenario.stage(sim)) == before
    assert any("s1 crashed" in line.text for line in before[0])
    assert min(len(sim.trace.ring._unread), len(sim.trace.notes._unread)) > CAPACITY / PAGE / 2


@pytest.mark.integration(everywhere=True)
def test_a_refused_command_restores_the_oldest_event() -> None:
    sim = launch("raft", {}, 7)
    sim.run(events=CAPACITY + PAGE // 2)
    before = list(sim.trace.ring)
    sim.restore(sim.checkpoint())
    with pytest.raises(CommandError):
        sim.apply("campaign leader")
    assert list(sim.trace.ring) == before


@pytest.mark.parametrize("total", [1, PAGE - 1, PAGE, CAPACITY, CAPACITY + PAGE + 3])
def test_a_restored_ring_has_the_latest_items_and_a_later_checkpoint_has_the_new_ones(total: int) -> None:
    ring, copy = RingBuffer(), RingBuffer()
    for number in range(1, total + 2):
        if number > total:
            ring.load(ring.state())
        ring.put(number, (number,))
        ring.total = number
    copy.load(ring.state())
    assert copy.after(total) == [(total + 1,)]
    assert list(copy) == [(number,) for number in range(1, total + 2)][-CAPACITY:]
