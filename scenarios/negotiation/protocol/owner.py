"""The base class of owners. It keeps a leased session for each process, and frees its resources when the lease ends.

Leases follow Gray and Cheriton (1989). A subclass is a policy, which decides who gets what.
"""

from typing import Any, ClassVar

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import Amounts, excess, format_amounts, total
from scenarios.negotiation.protocol.messages import (
    Accept,
    Acquire,
    CounterOffer,
    Decline,
    Deny,
    Expired,
    Grant,
    Release,
    Renew,
    Renewed,
    show_amounts,
)
from scenarios.negotiation.protocol.table import AllocationTable, Session

EXPIRY_TIMER = "expire leases"


def _amounts_by_process(owner: Owner, attribute: str) -> dict[int, str]:
    """Return one of the amounts of each session as text, unless it is empty."""
    amounts = {process: getattr(session, attribute) for process, session in owner.table.sessions.items()}
    return {process: format_amounts(one) for process, one in amounts.items() if any(one.values())}


class Owner(Agent):
    """Owns the resources in `capacity`. It denies new jobs while `queue_limit` requests wait, unless that is None."""

    durable = ("table",)
    preempts: ClassVar[bool] = False
    """Whether the policy can take resources back from a running holder. If so, its counter-offers are binding."""
    display = AgentDisplay(
        Field("capacity", "the resources that it owns", format=show_amounts),
        Field("available", "the resources that are not allocated", "table.free", show_amounts),
        Field("allocation", "what each process holds", lambda agent: _amounts_by_process(agent, "held"), "agent: _"),
        Field(
            "requests",
            "what each process is waiting for",
            lambda agent: _amounts_by_process(agent, "wanted"),
            "agent: _",
        ),
        Field("queue", "the waiting processes, in order", "table.queue"),
        timers={EXPIRY_TIMER: "lease expiry"},
        formats={
            "agent": "process queue holder initiator seen",
            "time": "stamp granted expires",
        },
    )

    def __init__(self, capacity: Amounts, lease: int, queue_limit: int | None) -> None:
        self.capacity = capacity
        self.queue_limit = queue_limit
        self.table = AllocationTable(capacity, lease)

    def on_restart(self) -> None:
        self.expire_leases()
        self.serve_queue()

    def on_timer(self, name: Any) -> None:
        if name == EXPIRY_TIMER:
            self.expire_leases()
        else:
            raise unknown_timer(self, name)

    # The policy

    def allocate(self) -> None:
        """Serve the waiting requests that the policy allows. This is called after every change to the table."""
        raise NotImplementedError

    def blockers(self, session: Session) -> list[tuple[str, Session]]:
        """Return the other sessions for which the request of `session` waits, each with the resource concerned."""
        raise NotImplementedError

    def enqueue(self, session: Session) -> None:
        """Put the new request of `session` into the queue."""
        self.table.queue.append(session.process)

    def objection(self, session: Session, amounts: Amounts) -> str:
        """Return why `session` can never have `amounts` in addition, or an empty string."""
        return "it exceeds the capacity" if excess(total((session.held, amounts)), self.capacity) else ""

    def is_queue_full(self, session: Session, amounts: Amounts) -> bool:
        """Return whether a request for `amounts` would be one too many in the queue."""
        return self.queue_limit is not None and len(self.table.queue) >= self.queue_limit

    def accepted(self, session: Session) -> None:
        """Record that the process has accepted the open counter-offer."""
        session.needs_answer = False

    # Messages

    def on_acquire(self, sender: int, request: Acquire) -> None:
        session = self.renew(sender, request) or self.open_session(sender, request)
        if session is None:
            self.ctx.send(sender, Expired(request.attempt))
        elif request.serial > session.serial:
            self.consider(session, request)
        elif session.wanted and not session.needs_answer:
            self.ctx.send(sender, Renewed(session.attempt, session.stamp))
        else:
            self.send_terms(session)

    def on_renew(self, sender: int, renew: Renew) -> None:
        session = self.renew(sender, renew)
        if session is None:
            self.ctx.send(sender, Expired(renew.attempt))
        elif session.needs_answer or renew.version < session.version:
            self.send_terms(session)
        else:
            self.ctx.send(sender, Renewed(session.attempt, session.stamp))

    def on_accept(self, sender: int, accept: Accept) -> None:
        if session := self.answered_session(sender, accept):
            self.accepted(session)
            self.serve_queue()

    def on_release(self, sender: int, release: Release) -> None:
        if self.table.end(sender, release.attempt):
            self.serve_queue()

    def answered_session(self, process: int, answer: Accept | Decline) -> Session | None:
        """Return the session whose open counter-offer `answer` refers to, or None if the answer is out of date."""
        session = self.table.find(process, answer.attempt)
        return session if session and session.needs_answer and session.version == answer.version else None

    # Requests

    def consider(self, session: Session, request: Acquire) -> None:
        """Deny a new request, or queue it and let the policy decide."""
        if session.needs_answer and not self.preempts:
            self.accepted(session)  # A process sends its next request only after it has accepted.
            self.serve_queue()
        objection = self.objection(session, request.amounts)
        # Only new jobs are turned away. If they could crowd out those that are half served, none would finish.
        if objection or (request.is_first and self.is_queue_full(session, request.amounts)):
            reason = objection or "the queue is full"
            self.ctx.send(session.process, Deny(session.attempt, request.serial, reason, is_final=bool(objection)))
            return
        session.serial = request.serial
        session.demand = total((session.demand, request.amounts))
        self.table.dequeue(session)
        session.wanted = request.amounts
        self.enqueue(session)
        self.serve_queue(session)

    def serve_queue(self, newest: Session | None = None) -> None:
        """Run the policy, and report the requests that still wait. `newest` has just joined the queue."""
        self.allocate()
        if newest and newest.wanted and not (newest.needs_answer or newest.is_deferred):
            self.ctx.note(notes.Queued(newest.wanted, newest.process))
        if self.table.queue:
            self.ctx.note(notes.QueueBlocked())

    def grant(self, session: Session) -> None:
        """Grant the waiting request of `session` in full."""
        self.table.set_held(session, total((session.held, session.wanted)))
        self.table.dequeue(session)
        self.set_terms(session, session.held, needs_answer=False)

    def set_terms(self, session: Session, amounts: Amounts, *, needs_answer: bool) -> None:
        """Tell the process that it may hold `amounts` in total. They must have been set aside."""
        session.terms = amounts
        session.version += 1
        session.needs_answer = needs_answer
        self.send_terms(session)

    def send_terms(self, session: Session) -> None:
        terms = (session.attempt, session.stamp, session.serial, session.version, session.terms)
        self.ctx.send(session.process, CounterOffer(*terms, self.preempts) if session.needs_answer else Grant(*terms))

    # Leases

    def open_session(self, process: int, request: Acquire) -> Session | None:
        """Start a session for a new attempt, which ends the earlier ones. Return None if this one has ended too."""
        table = self.table
        if request.attempt <= table.ended.get(process, 0):
            return None
        if table.end(process, request.attempt - 1):
            self.serve_queue()
        session = table.open(process, request.attempt, request.claim, self.ctx.steady)
        session.stamp = request.stamp
        if EXPIRY_TIMER not in self.ctx.timers:
            self.ctx.set_timer(EXPIRY_TIMER, table.leases.length)
        return session

    def renew(self, process: int, message: Acquire | Renew) -> Session | None:
        """Extend the lease of the attempt that sent `message`. Return its session, or None if it has no lease."""
        session = self.table.find(process, message.attempt)
        if session is None:
            return None
        if not self.table.leases.renew(process, process, self.ctx.steady):
            self.expire_leases()
            return None
        if message.stamp > session.stamp:
            session.stamp = message.stamp
        return session

    def expire_leases(self) -> None:
        """Free the resources of every process that has stopped renewing, and set the timer for the next expiry."""
        table, now = self.table, self.ctx.steady
        expired = table.leases.end_expired(now)
        for process, _ in expired:
            session = table.sessions[process]
            if session.held:
                self.ctx.note(notes.LeaseExpired(process, format_amounts(session.held)))
            table.end(process, session.attempt)
        if expired:
            self.serve_queue()
        if (expiry := table.leases.next_expiry()) is not None:
            self.ctx.set_timer(EXPIRY_TIMER, expiry - now)
