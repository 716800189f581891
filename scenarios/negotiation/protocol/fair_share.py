"""The owner for the policy `fair-share`. It divides one resource by max-min fairness."""

from collections.abc import Sequence
from typing import Any

from engine.base.duration import MILLISECOND
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import Amounts
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.table import Session

REBALANCE_TIMER = "rebalance"
REBALANCE_DELAY = 100 * MILLISECOND  # Changes are batched, because each one can alter every share.


def max_min_shares(capacity: int, demands: Sequence[int]) -> list[int]:
    """Return the share of each demand. From the smallest up, each gets at most an equal part of what is left."""
    shares = [0] * len(demands)
    for served, index in enumerate(sorted(range(len(demands)), key=demands.__getitem__)):
        shares[index] = min(demands[index], capacity // (len(demands) - served))
        capacity -= shares[index]
    return shares


class FairShareOwner(Owner):
    """Moves every process to its max-min share. It gives an amount away only after its holder has given it up."""

    preempts = True

    def on_timer(self, name: Any) -> None:
        if name == REBALANCE_TIMER:
            self.rebalance()
        else:
            super().on_timer(name)

    def objection(self, session: Session, amounts: Amounts) -> str:
        return ""  # A demand above the capacity gets a share like any other.

    def allocate(self) -> None:
        if self.table.sessions and REBALANCE_TIMER not in self.ctx.timers:
            self.ctx.set_timer(REBALANCE_TIMER, REBALANCE_DELAY)

    def rebalance(self) -> None:
        """Offer each process its share, if that is new to it and enough is free."""
        table = self.table
        [(resource, capacity)] = self.capacity.items()
        sessions = list(table.sessions.values())
        demands = [session.demand.get(resource, 0) for session in sessions]
        for session, demand, share in zip(sessions, demands, max_min_shares(capacity, demands), strict=True):
            held = session.held.get(resource, 0)
            is_new = session.wanted or share != session.terms.get(resource, 0)
            if share and is_new and share - held <= table.free[resource]:
                table.set_held(session, {resource: max(held, share)})
                table.dequeue(session)
                if share < demand:
                    self.ctx.note(notes.CounterOffered({resource: share}, session.process))
                self.set_terms(session, {resource: share}, needs_answer=share < max(held, demand))

    def accepted(self, session: Session) -> None:
        super().accepted(session)
        self.table.set_held(session, session.terms)

    def blockers(self, session: Session) -> list[tuple[str, Session]]:
        """Return the holders that have not yet accepted a smaller share."""
        holders = self.table.other_holders(session, session.wanted)
        return [(resource, holder) for resource, holder in holders if holder.held != holder.terms]
