"""The invariants notice tasks that are given up too early or never submitted."""

import pytest
from msgspec.structs import replace

from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.coordinator import Coordinator
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class NeverRetries(Coordinator):
    def on_start(self):
        self.dispatcher._params = replace(self.params, retries=0)
        super().on_start()


class StopsSubmittingAfterRestart(Client):
    def on_restart(self):
        self.resend()


def test_a_task_gets_all_its_retries():
    assert_violates("retried-before-dead-letter", Planted("scaling", NeverRetries), "at 2s crash w-*")


def test_tasks_that_are_never_submitted_are_pending():
    assert_violates(
        "all-tasks-end",
        Planted("scaling", StopsSubmittingAfterRestart),
        "at 1s crash clients\nat 2s restart clients",
        horizon=3,
        until=30,
    )
