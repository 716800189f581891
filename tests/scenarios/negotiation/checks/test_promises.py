"""The invariants notice jobs and deals that a crash drops or repeats."""

import pytest

from scenarios.negotiation.protocol.bargaining import Bargainer
from scenarios.negotiation.protocol.process import Process
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class StartsNextJobOnRestart(Process):
    def on_restart(self):
        self.schedule_job()


class ReopensDealOnRestart(Bargainer):
    def on_restart(self):
        self.deal = 1
        super().on_restart()


def test_a_restart_must_not_drop_a_job():
    assert_violates(
        "each-job-once", Planted("negotiation", StartsNextJobOnRestart), "at 600ms crash *\nat 700ms restart *", until=3
    )


def test_a_concluded_deal_must_not_be_reopened():
    assert_violates(
        "each-deal-once",
        Planted("negotiation", ReopensDealOnRestart),
        "at 5s crash *\nat 6s restart *",
        mode="bargaining",
    )
