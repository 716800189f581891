"""`simulate` and `hunt` give the same results in several threads as in one."""

import gc
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from engine.base.garbage_collection import gc_paused
from swarmscope import hunt, simulate
from tests.engine.tools.explanation.violations.support import Locking

SLOW_FILE = """
import time

from swarmscope import Agent, Role, Scenario

time.sleep(0.05)


class Idle(Scenario):
    name, title = "idle", "Idle"
    roles = (Role("a{}", Agent, 2),)
"""


@pytest.mark.integration
def test_searches_in_threads_find_and_explain_the_same_violations():
    def search(seed):
        (find,) = hunt(Locking, seed=seed, budget=200, faults="duplicate,latency", jobs=1)
        return find["digest"], find["explanation"]

    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    try:
        with ThreadPoolExecutor(3) as pool:
            results = list(pool.map(search, [0, 0, 0]))
    finally:
        sys.setswitchinterval(interval)
    assert results == [search(0)] * 3


def test_a_thread_waits_for_a_file_that_another_one_is_loading(tmp_path):
    file = tmp_path / "idle.py"
    file.write_text(SLOW_FILE, encoding="utf-8")
    with ThreadPoolExecutor(3) as pool:
        runs = list(pool.map(simulate, [file] * 3))
    assert len({type(sim.scenario) for sim in runs}) == 1


def test_garbage_collection_stays_on_if_another_thread_resumes_it_just_before_a_pause(monkeypatch):
    monkeypatch.setattr(gc, "isenabled", lambda: False)  # what this thread saw, before the other one resumed it
    with gc_paused():
        pass
    monkeypatch.undo()
    is_enabled = gc.isenabled()
    gc.enable()
    assert is_enabled
