"""The story of a silent holder: its lease expires, and the job that waits for its resource continues."""

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange, is_silent
from scenarios.common.stops import fitting_stop
from scenarios.negotiation.commentary.obstacles import obstacles
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import format_amounts
from scenarios.negotiation.protocol.first_come import FirstComeOwner
from scenarios.negotiation.protocol.process import WORK, Process
from scenarios.negotiation.queries.run import NegotiationRun
from scenarios.negotiation.queries.wait_for import current_deadlocks

MAX_NAME_LENGTH = 12  # of a resource, or of a job from a file


def is_worker_awaited(sim: NegotiationRun) -> bool:
    """Return whether a job waits for a resource that the first working process has to itself, and will soon release."""
    holder = next((process for process in sim.alive(Process) if process.speed), None)
    owner = holder and _blocked_owner(sim, holder)
    return bool(holder and owner and 4 * holder.ctx.remaining_work(WORK) < owner.table.leases.length)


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
    """Follows the job that gets a resource when the lease of its holder expires."""

    cues = (notes.LeaseExpired,)
    hears = (notes.LeaseExpired, notes.Acquired, notes.Finished, notes.LeaseLost)

    def __init__(self, sim: NegotiationRun, holder: int, owner: FirstComeOwner, waiter: Process | None) -> None:
        """Without a `waiter`, the story begins at the expiry, and follows the next other job that gets it."""
        super().__init__(sim)
        self.holder, self.holder_name, self.is_cued = holder, sim.names[holder], waiter is None
        self.owner, self.resource = owner.id, abbreviate(owner.name, MAX_NAME_LENGTH)
        self.lease, self.capacity = owner.table.leases.length, owner.capacity
        self.granted_at = 0
        if waiter is None:
            self.omit("silence")
        else:
            self._choose(waiter)

    def _choose(self, waiter: Process) -> None:
        self.waiter, self.waiter_name, self.attempt = waiter.id, waiter.name, waiter.attempt
        self.job = abbreviate(waiter.job.name, MAX_NAME_LENGTH) if waiter.job else "its job"

    @classmethod
    def at_change(cls, sim: NegotiationRun, change: FaultOrRepair) -> Story | None:
        for holder in sim.agents:
            owner = _blocked_owner(sim, holder) if isinstance(holder, Process) else None
            if owner and change.separates(holder.id, owner.id) and is_silent(sim, holder.id, owner.id):
                waiter = one_of(Process, sim, owner.table.queue[0])
                if can_exchange(sim, waiter.id, owner.id):
                    return cls(sim, holder.id, owner, waiter)
        return None

    @classmethod
    def at_cue(cls, sim: NegotiationRun, change: FaultOrRepair, cue: Noted[notes.LeaseExpired]) -> Story | None:
        owner = sim.agents[cue.agent]
        if not isinstance(owner, FirstComeOwner) or sim.params.has_demands:
            return None
        return cls(sim, cue.data.process, owner, None)

    def follow(self, sim: NegotiationRun) -> None:
        """Forget the notes of other processes, which would soon reach the limit in a large run."""
        grants = [note for note in self.take(notes.Acquired) if note.data.amounts.keys() & self.capacity.keys()]
        if self.is_cued and self.stops == 1:
            grants = [note for note in grants if note.agent != self.holder]
            if not grants:
                self.take(notes.Finished)
                return
            self._choose(one_of(Process, sim, grants[0].agent))
        for kind, heard in ((notes.Acquired, grants), (notes.Finished, self.take(notes.Finished))):
            self.heard[kind] = [note for note in heard if note.agent == self.waiter]

    def open(self, sim: NegotiationRun) -> StoryStop:
        cause, holder = self.change.cause, "it" if self.change.has_subject(self.holder) else self.holder_name
        fault = f"{cause} while {holder} held {format_amounts(self.capacity)}"
        return fitting_stop(
            f"{fault}, the whole capacity. No release could arrive, so {self.waiter_name} had to wait with {self.job}.",
            f"{fault}, so {self.waiter_name} had to wait.",
            f"{self.holder_name} could not release {self.resource}, so {self.waiter_name} had to wait.",
        )

    @stage("Wait for half of the lease", "The lease of {holder_name} was not half over")
    def silence(self, sim: NegotiationRun) -> StoryStop | None:
        owner = one_of(FirstComeOwner, sim, self.owner)
        lease = owner.table.leases.held.get(self.holder)
        if lease is not None and 2 * (lease.expires - owner.ctx.steady) > self.lease:
            return None
        length = format_span(self.lease)
        return self._withdrawal(sim) or fitting_stop(
            f"{self.holder_name} did not renew its {length} lease on {self.resource}. The owner cannot tell a crashed "
            f"holder from a slow one, so {self.waiter_name} kept waiting.",
            f"{self.holder_name} might only be slow, so its {length} lease had to run out.",
        )

    @stage("Wait for the expiry", "{waiter_name} did not get {resource}")
    def expiry(self, sim: NegotiationRun) -> StoryStop | None:
        expired = self.first(
            notes.LeaseExpired, lambda note: (note.agent, note.data.process) == (self.owner, self.holder)
        )
        acquired = self.first(notes.Acquired)
        if expired is None or acquired is None or acquired.time < expired.time:
            return None if self.is_cued else self._withdrawal(sim)
        self.granted_at, amounts = acquired.time, format_amounts(acquired.data.amounts)
        return fitting_stop(
            f"The lease of {self.holder_name} expired {format_span(self.lease)} after its last renewal. The owner took "
            f"{self.resource} back, and {self.waiter_name} acquired {amounts} for {self.job}.",
            f"The lease of {self.holder_name} expired, so {self.waiter_name} got {self.resource}.",
            note=expired,
        )

    @stage("Wait for the job's end", "{waiter_name} did not finish {job}")
    def job_done(self, sim: NegotiationRun) -> StoryStop | None:
        finished, waiter = self.first(notes.Finished), one_of(Process, sim, self.waiter)
        owners = {owner.id for owner in sim.alive(FirstComeOwner) if self.waiter in owner.table.sessions}
        if finished is None or not owners <= waiter.holdings.keys():  # The bars change when the releases arrive.
            return None if finished else self._setback(sim)
        done = f"{self.waiter_name} finished {self.job}"
        return violation_stop(sim) or fitting_stop(
            f"{done}. No resource was used beyond its capacity, because an owner grants it again only after a release "
            "or an expiry.",
            f"{done}; leases prevented any over-allocation.",
            "Leases kept each resource within its capacity.",
            note=finished,
            tone="good",
        )

    def stage_timeout(self, sim: NegotiationRun) -> int:
        return super().stage_timeout(sim) + self.lease

    def _setback(self, sim: NegotiationRun) -> StoryStop | None:
        """Return the last stop if the job has lost a lease, or is in a deadlock that will last."""
        lost = self.first(notes.LeaseLost, lambda note: note.agent == self.waiter and note.time > self.granted_at)
        if lost:
            fact = f"{self.waiter_name} had no valid lease from {sim.names[lost.data.owner]}, so it"
            text = f"{fact} released everything, in order to retry {self.job}."
            return fitting_stop(text, f"{fact} gave up.", note=lost, tone="warn")
        is_stuck = sim.params.policy != "detect" and any(self.waiter in knot for knot in current_deadlocks(sim))
        return StoryStop(f"A deadlock kept {self.waiter_name} from finishing {self.job}.") if is_stuck else None

    def _withdrawal(self, sim: NegotiationRun) -> StoryStop | None:
        """Return the last stop if the waiter has given up its request without getting the resource."""
        waiter = one_of(Process, sim, self.waiter)
        if self.notes(notes.Acquired) or (waiter.attempt == self.attempt and waiter.pending is not None):
            return None
        return StoryStop(f"{self.waiter_name} withdrew its request before it got {self.resource}.", is_ending=True)


STORIES = Stories(responses=(ExpiringLease,), obstacles=obstacles)
