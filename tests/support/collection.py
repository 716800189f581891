"""Hooks that reduce the CPU time of collecting the tests, which every worker of pytest-xdist repeats."""

import gc
import sys
from collections.abc import Generator
from contextlib import suppress
from importlib.util import cache_from_source
from pathlib import Path

import pytest

from engine.base.garbage_collection import gc_paused

if sys.platform != "win32":
    import fcntl


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Exclude the modules and the collected tests from garbage collection, because they live until the process exits.

    A full collection of them takes seconds, so a test that calls `gc.unfreeze` must call `gc.freeze` afterwards.
    """
    with gc_paused():
        result = yield
        gc.freeze()
    return result


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, object, object]:
    """Let one worker compile a new test module and its imports, while the others wait for the cached bytecode."""
    shares_bytecode = _is_worker(collector.config) and not sys.dont_write_bytecode
    if sys.platform == "win32" or not shares_bytecode or not isinstance(collector, pytest.Module):
        return (yield)
    with collector.path.open("rb") as source:
        with suppress(OSError):  # Some file systems have no locks.
            fcntl.flock(source, fcntl.LOCK_EX)
        if _has_bytecode(collector.path):
            source.close()  # releases the lock
        return (yield)


def _is_worker(config: pytest.Config) -> bool:
    return hasattr(config, "workerinput")


def _has_bytecode(source: Path) -> bool:
    cached = Path(cache_from_source(str(source)))
    return cached.with_stem(f"{cached.stem}-pytest-{pytest.__version__}").exists()
