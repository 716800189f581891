"""The story of a holder's crash: its lease expires, and the job that waits for its resource continues."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.stories.change import Change
from scenarios.common.sole_fault import sole_crash
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import format_amounts
from scenarios.negotiation.protocol.first_come import FirstComeOwner
from scenarios.negotiation.protocol.process import Process
from scenarios.negotiation.queries.run import NegotiationRun

MAX_NAME_LENGTH = 12  # of a resource, or of a job from a file


def choose(sim: NegotiationRun, trigger: Change) -> Story | None:
    """Return the story of a holder's crash, if no other fault is active and a job waits for that holder alone."""
    holder = sole_crash(sim, trigger)
    owner = _blocked_owner(sim, holder) if isinstance(holder, Process) else None
    return None if holder is None or owner is None else ExpiringLease(sim, holder.id, owner)


def is_worker_awaited(sim: NegotiationRun) -> bool:
    """Return whether a job waits for a resource that the first working process has to itself."""
    holder = next((process for process in sim.alive(Process) if process.speed), None)
    return holder is not None and _blocked_owner(sim, holder) is not None


def _blocked_owner(sim: NegotiationRun, holder: Process) -> FirstComeOwner | None:
    """Return an owner that has given all of its resource to `holder`, and whose queue starts with a job that waits."""
    for agent, holding in holder.holdings.items():
        owner = sim.agents[agent]
        if not isinstance(owner, FirstComeOwner) or holding.amounts != owner.capacity or not owner.table.queue:
            continue
        waiter = one_of(Process, sim, owner.table.queue[0])
        is_waiting = waiter.pending is not None and waiter.pending.owner == agent and waiter is not holder
        if is_waiting and owner.table.find(holder.id, holder.attempt) and not sim.params.has_demands:
            return owner
    return None


class ExpiringLease(Story):
    """Follows the first job in the queue of a resource whose only holder has crashed."""

    hears = (notes.LeaseExpired, notes.Acquired, notes.Finished)

    def __init__(self, sim: NegotiationRun, holder: int, owner: FirstComeOwner) -> None:
        super().__init__(sim)
        waiter = one_of(Process, sim, owner.table.queue[0])
        assert waiter.job is not None
        self.holder, self.holder_name = holder, sim.names[holder]
        self.waiter, self.waiter_name, self.attempt = waiter.id, waiter.name, waiter.attempt
        self.owner, self.resource = owner.id, abbreviate(owner.name, MAX_NAME_LENGTH)
        self.job = abbreviate(waiter.job.name, MAX_NAME_LENGTH)
        self.lease = owner.table.leases.length
        self.delay = 0  # from the crash until the waiter had the resource

    def follow(self, sim: NegotiationRun) -> None:
        """Forget the notes of other processes, which would soon reach the limit in a large run."""
        for kind in (notes.Acquired, notes.Finished):
            self.heard[kind] = [note for note in self.heard.get(kind, ()) if note.agent == self.waiter]

    def open(self, sim: NegotiationRun) -> StoryStop:
        held = format_amounts(one_of(FirstComeOwner, sim, self.owner).capacity)
        crash = f"{self.holder_name} crashed while it held {held}"
        return StoryStop(
            f"{crash}, the whole capacity, and will send no release. {self.waiter_name} is first in the queue, and "
            f"needs {self.resource} for {self.job}.",
            fitting_brief(f"{crash}. {self.waiter_name} waits for {self.resource}.", f"{crash}."),
        )

    @stage("Wait for half of the lease", "The lease of {holder_name} was not half over")
    def silence(self, sim: NegotiationRun) -> StoryStop | None:
        owner = one_of(FirstComeOwner, sim, self.owner)
        lease = owner.table.leases.held.get(self.holder)
        if lease is not None and 2 * (lease.expires - owner.ctx.steady) > self.lease:
            return None
        length = format_span(self.lease)
        return self._withdrawal(sim) or StoryStop(
            f"{self.holder_name} no longer renews its lease. The owner cannot tell a crashed holder from a slow one, "
            f"so {self.waiter_name} must wait until the lease of {length} on {self.resource} ends.",
            f"{self.holder_name} no longer renews its {length} lease. {self.waiter_name} must wait for its end.",
        )

    @stage("Wait for the expiry", "{waiter_name} did not get {resource}")
    def expiry(self, sim: NegotiationRun) -> StoryStop | None:
        expired = self.first(
            notes.LeaseExpired, lambda note: (note.agent, note.data.process) == (self.owner, self.holder)
        )
        acquired = self.first(notes.Acquired)
        if expired is None or acquired is None or acquired.time < expired.time:
            return self._withdrawal(sim)
        self.delay = acquired.time - self.start
        amounts = format_amounts(acquired.data.amounts)
        return StoryStop(
            f"The lease of {self.holder_name} expired {format_span(self.lease)} after its last renewal. The owner took "
            f"{self.resource} back, and {self.waiter_name} has acquired {amounts} for {self.job}.",
            f"The lease of {self.holder_name} expired, so {self.waiter_name} gets {self.resource}.",
            expired,
        )

    @stage("Wait for the job's end", "{waiter_name} did not finish {job}")
    def job_done(self, sim: NegotiationRun) -> StoryStop | None:
        finished, waiter = self.first(notes.Finished), one_of(Process, sim, self.waiter)
        owners = {owner.id for owner in sim.alive(FirstComeOwner) if self.waiter in owner.table.sessions}
        if finished is None or not owners <= waiter.holdings.keys():  # The bars change when the releases arrive.
            return None
        done, delay = f"{self.waiter_name} finished {self.job}", format_span(self.delay)
        cost = f"After the crash, {self.waiter_name} waited {delay} for {self.resource}."
        guarantee = "The running processes never held more of a resource than there is."
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{done} without {self.holder_name}. {guarantee} {cost}", f"{done}. {guarantee} {cost}"),
            fitting_brief(f"{done}; {self.resource} was stuck {delay}, never over-allocated.", f"{done}."),
            finished,
            "good",
        )

    def stage_timeout(self, sim: NegotiationRun) -> int:
        return super().stage_timeout(sim) + self.lease

    def _withdrawal(self, sim: NegotiationRun) -> StoryStop | None:
        """Return the last stop if the waiter has given up its request without getting the resource."""
        waiter = one_of(Process, sim, self.waiter)
        if self.notes(notes.Acquired) or (waiter.attempt == self.attempt and waiter.pending is not None):
            return None
        return StoryStop(f"{self.waiter_name} withdrew its request before it got {self.resource}.", is_ending=True)
