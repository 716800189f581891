"""The owner for the policy `banker`: Dijkstra's banker's algorithm for several kinds of resource.

A state is safe if the processes can finish in some order, even if each first asks for the rest of its claim. The test
needs the whole state, so one banker owns all resources.
"""

from collections.abc import Iterable, Iterator

from engine.declarations.display import AgentDisplay, Field
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import Amounts, excess, format_amounts, total
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.table import Session


def need(session: Session) -> Amounts:
    """Return the part of its claim that `session` does not hold yet."""
    return excess(session.claim, session.held)


def completion_order(free: Amounts, sessions: Iterable[Session]) -> Iterator[Session]:
    """Yield the sessions in an order in which they can finish. The state is safe if that includes all of them."""
    available = dict(free)
    candidates = list(sessions)
    short_of: dict[str, list[Session]] = {}
    for session in candidates:  # The list grows as finished sessions return resources.
        if missing := excess(need(session), available):
            short_of.setdefault(next(iter(missing)), []).append(session)
            continue
        yield session
        for resource, amount in session.held.items():
            available[resource] += amount
            candidates += short_of.pop(resource, [])


class Banker(Owner):
    """Grants a request in full if it is available and leaves a safe state. Other requests wait."""

    display = AgentDisplay(
        *Owner.display.fields,
        Field(
            "need",
            "what each process may still request",
            lambda agent: {id: format_amounts(need(one)) for id, one in agent.table.sessions.items()},
            "agent: _",
        ),
    )

    def objection(self, session: Session, amounts: Amounts) -> str:
        if excess(amounts, need(session)):
            return "it exceeds the claim"
        return "the claim exceeds the capacity" if excess(session.claim, self.capacity) else ""

    def is_queue_full(self, session: Session, amounts: Amounts) -> bool:
        if self.queue_limit is None:
            return False
        waiting = [self.table.sessions[process].wanted for process in self.table.queue]
        longest = max([sum([resource in wanted for wanted in waiting]) for resource in amounts])
        if longest < self.queue_limit:
            return False
        return bool(excess(amounts, self.table.free)) or not self.is_safe_to_grant(session, amounts)

    def allocate(self) -> None:
        # A request may overtake earlier ones, because those may be waiting for its process to finish.
        for session in [self.table.sessions[process] for process in self.table.queue]:
            if excess(session.wanted, self.table.free):
                continue
            if self.is_safe_to_grant(session, session.wanted):
                self.grant(session)
            elif not session.is_deferred:
                session.is_deferred = True
                self.ctx.note(notes.Deferred(session.wanted, session.process))

    def is_safe_to_grant(self, session: Session, amounts: Amounts) -> bool:
        """Return whether the state stays safe if `session` gets `amounts`, which are available.

        The current state is safe, so it is enough that `session` can still finish: it then returns the amounts.
        """
        table, held = self.table, session.held
        if not excess(need(session), table.free):
            return True
        table.set_held(session, total((held, amounts)))
        is_safe = any(other is session for other in completion_order(table.free, table.sessions.values()))
        table.set_held(session, held)
        return is_safe

    def blockers(self, session: Session) -> list[tuple[str, Session]]:
        """Return the holders of what is missing for the request or, if it is unsafe, for the rest of the claim."""
        missing = excess(session.wanted, self.table.free) or excess(need(session), self.table.free)
        return self.table.other_holders(session, missing)
