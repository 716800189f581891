"""An owner's durable record of who holds and who wants its resources."""

from msgspec import Struct

from engine.protocols.leases import Leases
from scenarios.negotiation.protocol.amounts import Amounts


class Session(Struct):
    """An owner's record of one attempt of one process."""

    process: int
    attempt: int
    claim: Amounts
    stamp: int = 0  # the latest that the process has sent
    serial: int = 0  # of the latest request
    wanted: Amounts = {}  # the request that is waiting, if any
    demand: Amounts = {}  # the sum of all requests
    terms: Amounts = {}  # the latest amounts that the process was told it may hold
    version: int = 0  # of `terms`
    needs_answer: bool = False  # `terms` is an open counter-offer
    held: Amounts = {}  # what the owner has set aside: the most that the process may be using
    offered: int = 0  # the part of `wanted` in the latest counter-offer
    declined: int = 0  # the best counter-offer for `wanted` that the process has turned down
    is_deferred: bool = False  # the banker has found `wanted` available but unsafe


class AllocationTable:
    """The free amounts, and the sessions with their leases and their queue."""

    def __init__(self, capacity: Amounts, lease: int) -> None:
        self.free = dict(capacity)
        self.sessions: dict[int, Session] = {}
        self.queue: list[int] = []  # the processes whose requests wait
        self.leases: Leases[int] = Leases(lease)
        self.ended: dict[int, int] = {}  # process → its last attempt that has ended

    def find(self, process: int, attempt: int) -> Session | None:
        """Return the session of this attempt, or None."""
        session = self.sessions.get(process)
        return session if session is not None and session.attempt == attempt else None

    def open(self, process: int, attempt: int, claim: Amounts, now: int) -> Session:
        """Start a session, with a lease from `now` (µs)."""
        self.sessions[process] = session = Session(process, attempt, claim)
        self.leases.grant(process, process, now)
        return session

    def end(self, process: int, attempt: int) -> bool:
        """End all attempts of `process` up to `attempt`, and free what they hold. Return whether one had a session."""
        if attempt > self.ended.get(process, 0):
            self.ended[process] = attempt
        session = self.sessions.get(process)
        if session is None or session.attempt > attempt:
            return False
        self.set_held(session, {})
        self.dequeue(session)
        self.leases.release(process, process)
        del self.sessions[process]
        return True

    def set_held(self, session: Session, amounts: Amounts) -> None:
        """Set aside `amounts` for `session`, in place of what it held."""
        for resource, amount in session.held.items():
            self.free[resource] += amount
        for resource, amount in amounts.items():
            self.free[resource] -= amount
        session.held = amounts

    def dequeue(self, session: Session) -> None:
        """Remove the waiting request of `session`, if it has one."""
        if session.wanted:
            session.wanted = {}
            session.declined = 0
            session.is_deferred = False
            self.queue.remove(session.process)

    def holders(self, resource: str) -> list[Session]:
        """Return the sessions that hold some of `resource`, oldest first."""
        return [session for session in self.sessions.values() if session.held.get(resource)]

    def other_holders(self, session: Session, wanted: Amounts) -> list[tuple[str, Session]]:
        """Return each resource of `wanted` with each session that holds some of it, except `session`."""
        return [(resource, holder) for resource in wanted for holder in self.holders(resource) if holder is not session]
