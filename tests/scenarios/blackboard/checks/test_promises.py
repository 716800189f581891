"""The invariants notice overwritten entries, and problems that the board drops."""

import pytest

from scenarios.blackboard.protocol import messages
from scenarios.blackboard.protocol.board import Board
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class ReusesEntryNumbers(Board):
    def number_claims(self, claims, author):
        entries = super().number_claims(claims, author)
        if author != messages.BOARD:
            self.last_entry -= len(entries)
        return entries


class PosesOnRestart(Board):
    def on_restart(self):
        self.ctx.set_timer("pose", 0)


class GivesUpAtOnce(Board):
    def on_contribution(self, sender, contribution):
        self.close(messages.Outcome("", self.obstacle()))


def test_an_entry_number_is_used_once():
    assert_violates("unique-entry-numbers", Planted("blackboard", ReusesEntryNumbers), until=1)


def test_a_restart_must_not_drop_the_open_problem():
    assert_violates(
        "no-problem-dropped",
        Planted("blackboard", PosesOnRestart),
        "at 200ms crash board\nat 300ms restart board",
        until=1,
    )


def test_a_problem_is_not_abandoned_while_a_source_can_contribute():
    assert_violates("no-problem-dropped", Planted("blackboard", GivesUpAtOnce), until=1)
