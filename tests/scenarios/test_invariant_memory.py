"""An invariant that checks a window of slots also forgets those that an agent has skipped because of lost messages."""

import pytest

from scenarios.paxos.checks import invariants as paxos_invariants
from scenarios.pbft.protocol import params as pbft_params
from tests.support.demos import assert_safe, demo

pytestmark = pytest.mark.integration


def count_entries(memory):
    return sum(count_entries(value) if isinstance(value, dict) else 1 for value in memory.values())


def entries_under_loss(sim, invariant):
    """Return the size of the invariant's memory early in a run with loss, and after four times as many events."""
    sim.apply("loss 30%")
    counts = []
    for events in (4_000, 12_000):
        sim.run(events=events)
        counts.append(count_entries(sim.invariant_checker.memory[invariant]))
    assert_safe(sim)
    return counts


def test_paxos_forgets_old_promises(monkeypatch):
    monkeypatch.setattr(paxos_invariants, "CHECKED_SLOTS", 3)
    early, late = entries_under_loss(demo("paxos"), "promises-kept")
    assert 0 < late <= early


def test_pbft_forgets_old_pre_prepares(monkeypatch):
    monkeypatch.setattr(pbft_params, "MIN_LOG_SIZE", 2)
    early, late = entries_under_loss(demo("pbft", checkpoint_interval=1), "keeps-its-word")
    assert 0 < late <= early
