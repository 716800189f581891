"""The checkpoints of a long run use no more memory than their budget."""

import gc
import subprocess
import sys

import pytest

from app.runs.rewinding import branches
from app.runs.rewinding.history import History
from app.runs.rewinding.prefetch import CheckpointPrefetcher
from engine.base.duration import NEVER
from engine.runtime.checkpoints.encoding import Checkpoint
from scenarios.launch import launch
from tests.support.app import Clock, live, open_live_screen, press, until
from tests.support.paths import ROOT

pytestmark = pytest.mark.integration

BUDGET = 30_000_000

GROWING_RUN = f"""
from random import Random
import psutil
from app.runs.rewinding import branches
from app.runs.rewinding.history import History
from scenarios.launch import launch

branches.BUDGET = {BUDGET}
sim = launch("gossip", {{"agents": 5}}, 1)
history, random = History(sim, lambda: 0.0), Random(1)
log = sim.agents[0].log = [random.randbytes(1_000) for _ in range(500)]
history.take_checkpoint().packed()  # imports the compression library
before = psutil.Process().memory_info().rss
for _ in range(200):
    log[:] = [*log[10:], *[random.randbytes(1_000) for _ in range(12)]]
    history.take_checkpoint()
print(history.tree.checkpoint_bytes, psutil.Process().memory_info().rss - before)
"""
"""Takes checkpoints that are each a little larger than the one before, as they are while a backlog grows."""


@pytest.mark.posix
def test_resident_memory_stays_near_the_budget_while_the_state_grows():
    output = subprocess.run([sys.executable, "-c", GROWING_RUN], cwd=ROOT, check=True, capture_output=True).stdout
    counted, resident = map(int, output.split())
    assert 0.9 * BUDGET < counted <= BUDGET
    assert resident < 1.4 * BUDGET


@pytest.fixture
def count_checkpoints():
    """Return a function that counts the test's checkpoints. No garbage is collected, as is usual in the application."""
    gc.collect()
    gc.freeze()
    gc.disable()
    yield lambda: sum(isinstance(one, Checkpoint) for one in gc.get_objects())
    gc.enable()


def run_with_checkpoints():
    history = History(launch("gossip", {"agents": 20}, 7, record=True), Clock())
    for _ in range(6):
        history.advance(NEVER, 1_000)
        history.take_checkpoint()
    history.tree.running_s = 100.0
    return history


def test_compressed_checkpoints_replace_the_originals_after_a_seek(count_checkpoints):
    history = run_with_checkpoints()
    history.go_to(10)
    while history.tree.compress_checkpoint():
        pass
    assert count_checkpoints() == len(history.tree.saved)


def test_interrupted_prefetching_does_not_keep_evicted_checkpoints(count_checkpoints, monkeypatch):
    history = run_with_checkpoints()
    prefetcher = CheckpointPrefetcher(history, Clock())
    while len(history.tree.saved) == 7:
        assert prefetcher.work(0)
    monkeypatch.setattr(branches, "BUDGET", 0)
    history.advance(NEVER, 1_000)
    history.take_checkpoint()
    assert count_checkpoints() <= len(history.tree.saved) + 2  # the latest one of the prefetcher, and its base
    while prefetcher.work(0):
        pass
    history.go_to(3_500)
    assert history.sim.events == 3_500


@pytest.mark.parametrize("leaves_first", [False, True], ids=["replaced", "left for the menu"])
async def test_a_new_run_frees_the_checkpoints_of_the_old_one_and_of_its_control(count_checkpoints, leaves_first):
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c")
        for _ in range(5):
            screen.driver.history.advance(NEVER, 20)
            screen.driver.history.take_checkpoint()
        screen.control.finish()
        for _ in range(5):
            screen.control.controls.current.history.take_checkpoint()
        if leaves_first:
            pilot.app.leave_run(screen)
        pilot.app.play(screen.session)
        await until(pilot, lambda: not screen.is_attached)
        assert count_checkpoints() == len(live(pilot.app).driver.history.tree.saved) + 1  # the old run's start
