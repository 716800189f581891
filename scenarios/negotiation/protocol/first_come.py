"""The owner for the policies `first-come` and `detect`. It owns one resource, and serves requests in order."""

from scenarios.negotiation.protocol import edge_chasing, notes
from scenarios.negotiation.protocol.amounts import total
from scenarios.negotiation.protocol.messages import Decline, Probe
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.table import Session


class FirstComeOwner(Owner):
    """Grants the request at the head of the queue. If only a part of it is free, it offers that part."""

    def enqueue(self, session: Session) -> None:
        # A holder that wants more goes first. Otherwise it could wait behind a request for what it holds.
        queue = self.table.queue
        queue.insert(0 if session.held else len(queue), session.process)

    def allocate(self) -> None:
        table = self.table
        while table.queue:
            head = table.sessions[table.queue[0]]
            [(resource, wanted)] = head.wanted.items()
            free = table.free[resource]
            if head.needs_answer:
                return
            if wanted > free:
                if free > head.declined:
                    self.counter_offer(head, resource, free)
                return
            self.grant(head)

    def counter_offer(self, session: Session, resource: str, amount: int) -> None:
        """Reserve `amount` for `session`, and offer it in place of what the process asked for."""
        session.offered = amount
        self.table.set_held(session, total((session.held, {resource: amount})))
        self.ctx.note(notes.CounterOffered({resource: amount}, session.process))
        self.set_terms(session, session.held, needs_answer=True)

    def accepted(self, session: Session) -> None:
        super().accepted(session)
        self.table.dequeue(session)

    def on_decline(self, sender: int, decline: Decline) -> None:
        if session := self.answered_session(sender, decline):
            [(resource, reserved)] = session.held.items()
            remaining = reserved - session.offered
            self.table.set_held(session, {resource: remaining} if remaining else {})
            session.terms = session.held
            session.needs_answer = False
            session.declined = session.offered
            self.serve_queue()

    def blockers(self, session: Session) -> list[tuple[str, Session]]:
        if session.needs_answer:
            return []
        return self.table.other_holders(session, session.wanted)

    def on_probe(self, sender: int, probe: Probe) -> None:
        """Pass a probe from a waiting process on to the holders that it waits for."""
        session = self.table.find(sender, probe.attempt)
        if session is not None and (blockers := self.blockers(session)):
            holders = [(holder.process, holder.attempt) for _, holder in blockers]
            if hop := edge_chasing.next_hop(probe, holders):
                self.ctx.send(*hop)
