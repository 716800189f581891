"""Tests of the process pool."""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from app.base.system import worker_pool
from app.base.system.worker_pool import WorkerError, WorkerPool, next_batch_size, run_batch
from tests.support.paths import ROOT


def square(number: int) -> int:
    if number < 0:
        raise ValueError(f"{number} is negative")
    return number * number


def die_once(mark: Path, number: int) -> int:
    """Exit the process the first time that `number` is 7."""
    if number == 7 and not mark.exists():
        mark.touch()
        os._exit(1)
    return number


def die(number: int) -> int:
    os._exit(1)


@pytest.mark.parametrize("count", [1, 3])
def test_every_item_comes_back_with_its_result(count: int) -> None:
    with WorkerPool(square, count) as pool:
        assert dict(pool.map(range(500))) == {number: number * number for number in range(500)}
        assert list(pool.map([5])) == [(5, 25)]  # the pool can be reused
        assert list(pool.map([])) == []


@pytest.mark.parametrize("count", [1, 2])
def test_an_exception_in_the_work_is_raised(count: int) -> None:
    with WorkerPool(square, count) as pool, pytest.raises(ValueError, match="-1 is negative"):
        list(pool.map([2, -1]))


@pytest.mark.integration(everywhere=True)
def test_the_batch_of_a_dead_process_is_repeated(tmp_path: Path) -> None:
    with WorkerPool(partial(die_once, tmp_path / "mark"), 2) as pool:
        assert sorted(result for _, result in pool.map(range(40))) == list(range(40))
    assert (tmp_path / "mark").exists()


@pytest.mark.integration
def test_work_that_kills_every_process_is_an_error() -> None:
    with WorkerPool(die, 2) as pool, pytest.raises(WorkerError, match="died repeatedly"):
        list(pool.map([1]))


def test_batches_grow_to_the_target_duration() -> None:
    assert next_batch_size(1, 0.001, target_s=0.05) == worker_pool.MAX_BATCH_GROWTH
    assert next_batch_size(10, 0.025, target_s=0.05) == 20
    assert next_batch_size(10, 0.5, target_s=0.05) == 1
    result = run_batch(square, [1, 2, -3, 4])
    assert result.results == [1, 4]
    assert isinstance(result.error, ValueError)


UNGUARDED_SCRIPT = """\
import swarmscope
from app.base.system import worker_pool
from scenarios.registry import find

worker_pool.START_METHOD = "spawn"
print("started")
relay = find({relay!r})


class Local(relay):
    pass


for scenario in (relay, Local):
    print(len(swarmscope.sweep(scenario, {{"agents": [2, 3]}}, seeds=2, jobs=2)))
"""


@pytest.mark.integration
def test_spawned_processes_do_not_need_a_main_guard(relay: str, tmp_path: Path) -> None:
    script = tmp_path / "script.py"
    script.write_text(UNGUARDED_SCRIPT.format(relay=relay), encoding="utf-8")
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    process = subprocess.run([sys.executable, script], env=environment, capture_output=True, text=True, check=False)
    assert (process.returncode, process.stdout, process.stderr) == (0, "started\n4\n4\n", "")
