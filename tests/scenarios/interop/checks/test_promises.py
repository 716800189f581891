"""The invariants notice skipped tool calls and dropped tasks."""

import pytest

from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.remote_agent import RemoteAgent
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class SkipsLastCall(RemoteAgent):
    def on_start(self):
        self.calls -= 1
        super().on_start()


class DropsWaitingTasksOnRestart(Client):
    def on_restart(self):
        self.workload.waiting.clear()
        super().on_restart()


def test_an_order_needs_all_its_tool_calls():
    assert_violates("work-was-done", Planted("interop", SkipsLastCall), calls=2, until=3)


def test_a_waiting_task_must_not_disappear():
    assert_violates(
        "none-lost",
        Planted("interop", DropsWaitingTasksOnRestart),
        "at 1ms crash client\nat 2ms restart client",
        until=3,
    )
