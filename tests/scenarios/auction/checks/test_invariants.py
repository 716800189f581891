"""The invariants on payments, checked on single notes."""

import pytest

from engine.declarations.misbehaviour import world_of
from scenarios.auction.protocol import notes
from tests.scenarios.auction.support import idle_agent, ids_of


@pytest.mark.parametrize(("alone", "second_payee", "holds"), [(False, 1, False), (False, 0, True), (True, 1, True)])
def test_two_managers_may_not_pay_different_contractors_for_a_replicated_task(
    alone: bool, second_payee: int, holds: bool
) -> None:
    manager = idle_agent("m-1")
    sim = world_of(manager)
    sim.note(manager.id, notes.Paid("x", 0, 0.5, alone))
    sim.note(manager.leadership.partner, notes.Paid("x", second_payee, 0.5))
    assert ("paid-once" not in sim.invariant_checker.broken) == holds


@pytest.mark.parametrize(("earned", "holds"), [(0.5, True), (1.0, False)])
def test_a_contractor_may_not_book_more_than_it_was_paid(earned: float, holds: bool) -> None:
    contractor = idle_agent("c-01")
    sim = world_of(contractor)
    sim.note(*ids_of(contractor, "m-1"), notes.Paid("x", contractor.id, 0.5))
    contractor.earned = earned
    sim.note(contractor.id, notes.Delivered("y", 1, 0))
    assert ("books-balance" not in sim.invariant_checker.broken) == holds
