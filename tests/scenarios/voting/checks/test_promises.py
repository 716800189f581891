"""`closed-once` notices a poll that closes twice or too early, or lapses without a reason."""

import pytest

from scenarios.voting.protocol.roles import Chair
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class ClosesAgainOnRestart(Chair):
    def on_restart(self):
        self.close_poll()


class NeedsMoreThanQuorum(Chair):
    def close_poll(self):
        self.poll.quorum = sum(self.poll.roll.values()) + 1
        super().close_poll()


def test_a_poll_closes_once():
    assert_violates("closed-once", Planted("voting", ClosesAgainOnRestart), "at 2s crash chair\nat 3s restart chair")


def test_a_poll_stays_open_for_missing_ballots():
    assert_violates(
        "closed-once", Planted("voting", ClosesAgainOnRestart), "at 10ms crash chair\nat 20ms restart chair"
    )


def test_a_poll_with_a_quorum_and_a_winner_must_not_lapse():
    assert_violates("closed-once", Planted("voting", NeedsMoreThanQuorum), delegation=0)
