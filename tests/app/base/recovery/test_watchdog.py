"""The watchdog that interrupts scenario code."""

import pickle
import sys
import time
from importlib import import_module

import pytest

from app.base.recovery.watchdog import StuckError, raise_if_stuck


def test_the_error_can_be_sent_from_a_worker_process():
    received = pickle.loads(pickle.dumps(StuckError()))
    assert "look for an infinite loop" in str(received)


@pytest.mark.integration
def test_a_slow_import_is_not_interrupted_but_a_blocking_call_is(tmp_path, monkeypatch):
    (tmp_path / "slow_library.py").write_text("import time\ntime.sleep(0.4)\n", encoding="utf-8")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(StuckError), raise_if_stuck(lambda: 0, timeout_s=0.1):
        import_module("slow_library")
        time.sleep(60)
    assert sys.modules.pop("slow_library", None) is not None
