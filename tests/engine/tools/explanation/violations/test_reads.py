"""The attributes that code reads are recorded only within the block, and only for its agents."""

from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import pytest

from engine.declarations.agent import Agent
from engine.tools.explanation.violations.reads import recorded_reads
from scenarios.launch import launch
from tests.engine.tools.explanation.violations.support import STALE_RELEASE, Lock, Locking
from tests.support.explanations import checked_summary, played


def new_lock():
    return launch(Locking, {}, 0, "").agents[0]


def test_only_the_attributes_that_are_read_before_an_assignment_are_recorded():
    lock = new_lock()
    with recorded_reads([lock]) as reads:
        assert lock.name == "lock" and not lock.is_held
        lock.token = 7
        assert lock.token == 7
    assert reads == {lock.id: ["is_held"]}


def test_an_exception_ends_the_recording():
    lock = new_lock()
    with pytest.raises(AttributeError), recorded_reads([lock]):
        lock.missing  # noqa: B018
    assert type(lock) is Lock


def test_no_class_and_no_agent_of_another_run_is_affected():
    lock, other = new_lock(), new_lock()
    with recorded_reads([lock]) as reads:
        assert Agent.__getattribute__ is Lock.__getattribute__ is object.__getattribute__
        assert type(other) is Lock and other.token == 0
    assert reads == {}


def test_recordings_in_two_threads_may_overlap():
    barrier = Barrier(2, timeout=60)

    def read(name):
        lock = new_lock()
        with recorded_reads([lock]) as reads:
            barrier.wait()
            getattr(lock, name)
            barrier.wait()
        return reads

    with ThreadPoolExecutor(2) as pool:
        assert list(pool.map(read, ["token", "is_held"])) == [{0: ["token"]}, {0: ["is_held"]}]


@pytest.mark.integration
def test_a_handler_that_tests_its_exact_type_is_explained_as_it_ran(monkeypatch):
    on_release = Lock.on_release
    monkeypatch.setattr(Lock, "on_release", lambda self, *args: on_release(self, *args) if type(self) is Lock else None)
    sentences = checked_summary(played(Locking, {}, 0, STALE_RELEASE, 10), "newest-token")
    assert any("receives Release" in text and "is_held yes → no" in text for text in sentences)
