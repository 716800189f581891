"""Tests of the checkpoints that are taken in idle time."""

from itertools import pairwise

import pytest

from app.runs.live.pacing.driver import Driver
from app.runs.rewinding import prefetch as filling
from app.runs.rewinding.history import CHUNK, History
from app.runs.rewinding.prefetch import CheckpointPrefetcher
from engine.base.duration import NEVER
from scenarios.launch import launch
from tests.support.app import Clock

pytestmark = pytest.mark.integration

EVENTS = 12_000


class Hasty(Clock):
    def __call__(self) -> float:
        self.pass_by(0.003)
        return super().__call__()


def long_run() -> History:
    """Return a run of 12,000 events that has only its first checkpoint."""
    history = History(launch("gossip", {"agents": 20}, 7, record=True), Clock())
    history.advance(NEVER, EVENTS)
    history.tree.running_s = 100.0
    return history


def indices(history: History) -> list[int]:
    return sorted(saved.checkpoint.index for saved in history.tree.saved)


def test_prefetching_fills_the_gaps_without_moving_the_run() -> None:
    history = long_run()
    place, digest = history.position, history.sim.digest
    assert indices(history) == [0]
    assert not CheckpointPrefetcher(history, Clock()).work(1.0)
    assert (history.position, history.sim.digest) == (place, digest)
    gaps = [after - before for before, after in pairwise([*indices(history), EVENTS])]
    assert max(gaps) <= 1.5 * CHUNK
    assert all(saved.checkpoint.is_packed for saved in history.tree.saved)


def test_prefetching_changes_no_state() -> None:
    history, plain = long_run(), long_run()
    CheckpointPrefetcher(history, Clock()).work(1.0)
    for index in (1, 511, 4_000, 7_777, EVENTS - 1):
        history.go_to(index)
        plain.go_to(index)
        assert history.sim.digest == plain.sim.digest
        assert history.sim.metrics() == plain.sim.metrics()


def test_checkpoints_are_spread_evenly_within_the_memory_budget(monkeypatch: pytest.MonkeyPatch) -> None:
    history = long_run()
    history.take_checkpoint()
    history.tree.compress_checkpoint()
    history.tree.compress_checkpoint()
    size = max(saved.checkpoint.size for saved in history.tree.saved)
    monkeypatch.setattr(filling, "MEMORY", history.tree.checkpoint_bytes + 6 * size)
    CheckpointPrefetcher(history, Clock()).work(1.0)
    assert history.tree.checkpoint_bytes <= filling.MEMORY + size
    gaps = [after - before for before, after in pairwise(indices(history))]
    assert 5 <= len(gaps) <= 8
    assert max(gaps) <= 2 * min(gaps)


def test_a_short_run_needs_no_prefetching() -> None:
    history = History(launch("gossip", {"agents": 20}, 7, record=True), Clock())
    history.advance(NEVER, 4_000)
    assert not CheckpointPrefetcher(history, Clock()).work(1.0)
    assert indices(history) == [0]
    assert not history.tree.saved[0].checkpoint.is_packed


def test_another_branch_is_filled_from_its_fork() -> None:
    driver = Driver(long_run(), paused=True, clock=Clock())
    driver.prefetcher.work(1.0)
    before = len(driver.history.tree.saved)
    driver.go_to(6_000)
    driver.branch_off()
    driver.history.advance(NEVER, 9_000)
    driver.prefetcher.work(1.0)
    own = [saved.checkpoint.index for saved in driver.history.tree.saved[before:]]
    assert own and min(own) >= 6_000
    assert all(saved.branch == 2 for saved in driver.history.tree.saved[before:])


def test_prefetching_in_small_slices_gives_the_same_checkpoints() -> None:
    history, hasty = long_run(), long_run()
    CheckpointPrefetcher(history, Clock()).work(1.0)
    filler, turns = CheckpointPrefetcher(hasty, Hasty()), 0
    while filler.work(0.004):
        turns += 1
    assert turns >= 3
    assert indices(hasty) == indices(history)


def test_prefetching_stays_within_its_time_and_starts_with_the_longest_gap() -> None:
    history, clock = long_run(), Hasty()
    history.take_checkpoint()
    history.advance(NEVER, 2_000)
    history.tree.running_s = 0.18 / filling.MAX_TIME_SHARE
    prefetcher, began = CheckpointPrefetcher(history, clock), clock()
    turns = 0
    while prefetcher.work(0.004):
        turns += 1
    assert 0.15 < clock() - began - 0.003 * turns <= 0.2  # each reading of the clock takes 3 ms
    assert len(indices(history)) > 4 and indices(history)[-1] == EVENTS


def test_a_checkpoint_is_stored_as_a_delta() -> None:
    sim = launch("raft", {}, 1, record=True)
    sim.run_to(NEVER, 5_000)
    packed, depths = sim.checkpoint().packed(), []
    for _ in range(21):
        sim.run_to(NEVER, 100)
        whole = sim.checkpoint()
        packed = whole.packed(packed)
        depths.append(packed.delta_depth)
        assert packed.unpacked() == whole.data
        assert packed.size < whole.packed().size / 2 or not packed.base
    assert depths == [1, 2, 3, 4, 5, 1, 2, 3, 4, 5, 2, 3, 4, 5, 3, 4, 5, 4, 5, 5, 0]
