"""A process: it acquires the resources of a job one request at a time, works, and releases them.

Between two requests, a job spends half of its duration on preparation. An aborted job starts again from the beginning.

A process renews its leases five times per `lease`, and trusts each for three quarters of it. This tolerates an owner
whose clock runs up to a third faster. A lost release is not repeated, because the lease frees the resources.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, Formatter
from scenarios.common.timers import unknown_timer
from scenarios.negotiation.protocol import edge_chasing, notes
from scenarios.negotiation.protocol.amounts import Amounts, excess, format_amounts, total
from scenarios.negotiation.protocol.jobs import Job, Workload, vary
from scenarios.negotiation.protocol.messages import (
    Accept,
    Acquire,
    CounterOffer,
    Decline,
    Deny,
    Expired,
    Grant,
    Probe,
    Rank,
    Release,
    Renew,
    Renewed,
    Terms,
    show_amounts,
)
from scenarios.negotiation.protocol.params import NegotiationParams

RENEWALS_PER_LEASE = 5
TRUSTED_SHARE = 0.75  # of a lease; the rest allows for an owner whose clock runs up to a third faster
PREPARATION_SHARE = 0.5  # of a job's duration is spent, in addition, between its requests
MAX_BACKOFF_DOUBLINGS = 3

JOB_TIMER = "start job"
RETRY_TIMER = "start attempt"
RENEWAL_TIMER = "renew leases"
PREPARATION = "request next"
WORK = "finish job"


class Holding(Struct):
    """The amounts and the lease that a process has from one owner."""

    expires: int  # on the process's steady clock
    amounts: Amounts = {}
    version: int = 0  # of the latest terms
    has_declined: bool = False  # the answer to those terms


class Pending(NamedTuple):
    """The request for which a process waits."""

    owner: int
    amounts: Amounts

    def display_text(self, formatter: Formatter) -> str:
        return f"{format_amounts(self.amounts)} from {formatter.agent(self.owner)}"


class Directory(Struct, frozen=True):
    """The id of the owner of each resource."""

    owners: Mapping[str, int]

    def split(self, amounts: Amounts) -> list[Pending]:
        """Divide `amounts` into one request for each owner."""
        by_owner: dict[int, dict[str, int]] = {}
        for resource, amount in amounts.items():
            by_owner.setdefault(self.owners[resource], {})[resource] = amount
        return [Pending(*item) for item in by_owner.items()]


class Process(Agent):
    """Runs the jobs of its workload. If it must give up an attempt, it releases everything and retries the job."""

    durable = ("job", "rank", "jobs_started", "attempt")
    display = AgentDisplay(
        Field("job", "the job that it is trying to run"),
        Field(
            "maxClaim",
            "the most that this job will hold",
            lambda agent: agent.job.claim if agent.job else {},
            show_amounts,
        ),
        Field("holds", "the resources that it has been granted", lambda agent: agent.held, show_amounts),
        Field("waitsFor", "its request that is not granted yet", "pending"),
        Field("workSpeed", "relative to having all that it asked for", "speed", "percent"),
        Field("jobAttempt", "counts attempts at jobs, including retries", "attempt"),
        Field("aborts", "failed attempts at the current job", "failed_attempts"),
        timers={
            JOB_TIMER: "next job",
            RETRY_TIMER: "retry backoff",
            RENEWAL_TIMER: "lease renewal",
            PREPARATION: "next request",
            WORK: "job work",
        },
        formats={
            "agent": "owner initiator seen",
            "time": "expires stamp",
            "duration": "duration",
        },
    )

    def __init__(self, params: NegotiationParams, workload: Workload, directory: Directory) -> None:
        self._workload = workload
        self._directory = directory
        self._renewal_interval = round(params.lease * SECOND / RENEWALS_PER_LEASE)
        self._trusted_time = round(params.lease * SECOND * TRUSTED_SHARE)
        self.params = params
        self.job: Job | None = None
        self.rank: Rank = (0, 0, 0)
        self.jobs_started = 0
        self.attempt = 0
        self.failed_attempts = 0  # of the current job
        self.serial = 0
        self.holdings: dict[int, Holding] = {}  # by owner
        self.pending: Pending | None = None
        self.later: list[Pending] = []  # the requests of this attempt that have not been sent yet
        self.speed = 0.0  # of the work, relative to that with the full amounts; 0 unless it is working

    def on_start(self) -> None:
        if self.job is None:
            self.schedule_job()
        else:
            self.start_attempt()

    def on_timer(self, name: Any) -> None:
        if name == JOB_TIMER:
            self.start_job()
        elif name == RETRY_TIMER:
            self.start_attempt()
        elif name == PREPARATION:
            self.request_next()
        elif name == WORK:
            self.finish_job()
        elif name == RENEWAL_TIMER:
            self.renew_leases()
        else:
            raise unknown_timer(self, name)

    @property
    def has_work(self) -> bool:
        """Whether it has a job now, or will have one."""
        return self.job is not None or self._workload.has(self.jobs_started)

    @property
    def held(self) -> Amounts:
        """The amounts that it has been granted, whether or not their leases are still valid."""
        return total([holding.amounts for holding in self.holdings.values()])

    @property
    def is_holding(self) -> bool:
        """Whether it has been granted anything in this attempt."""
        return any(holding.amounts for holding in self.holdings.values())

    def may_use(self, holding: Holding) -> bool:
        """Return whether the lease on `holding` is valid. The clock decides, because a timer may fire late."""
        return self.ctx.steady < holding.expires

    # Jobs

    def schedule_job(self) -> None:
        if self._workload.has(self.jobs_started):
            self.ctx.set_timer(JOB_TIMER, self._workload.pause_before(self.jobs_started, self.ctx.steady, self.rng))

    def start_job(self) -> None:
        self.jobs_started += 1
        self.take_on(self._workload.job(self.jobs_started - 1, self.rng))

    def take_on(self, job: Job) -> None:
        """Make `job` the current job, and start on it."""
        self.ctx.cancel_timer(JOB_TIMER)
        self.job = job
        self.rank = (-job.priority, self.ctx.steady, self.id)
        self.ctx.note(notes.JobStarted())
        self.failed_attempts = 0
        self.start_attempt()

    def start_attempt(self) -> None:
        assert self.job is not None
        self.attempt += 1
        self.later = [request for amounts in self.job.requests for request in self._directory.split(amounts)]
        self.ctx.set_timer(RENEWAL_TIMER, self._renewal_interval)
        self.request_next()

    def extend_job(self, amounts: Amounts) -> None:
        """Add a request to the current job. Work that has begun starts again when the request has been granted."""
        assert self.job is not None
        self.job = replace(self.job, requests=(*self.job.requests, amounts))
        self.later += self._directory.split(amounts)
        if self.speed:
            self.speed = 0.0
            self.ctx.cancel_timer(WORK)
            self.request_next()

    def request_next(self) -> None:
        """Send the next request of the job, or start the work if none is left."""
        if not self.later:
            self.work()
            return
        self.pending = self.later.pop(0)
        self.serial += 1
        self.holdings.setdefault(self.pending.owner, Holding(self.ctx.steady + self._trusted_time))
        self.ctx.note(notes.Requested())
        self.send_request(self.pending)

    def send_request(self, request: Pending) -> None:
        assert self.job is not None
        message = Acquire(
            self.attempt, self.ctx.steady, self.serial, request.amounts, self.job.claim, not self.is_holding
        )
        self.ctx.send(request.owner, message)

    def proceed(self) -> None:
        """Continue the job after its pending request has been settled."""
        assert self.job is not None
        self.pending = None
        if self.later and self.job.duration:
            self.ctx.work(PREPARATION, round(self.job.duration * PREPARATION_SHARE))
        else:
            self.request_next()

    def work(self) -> None:
        """Start or continue the work. The resource of which it has the smallest part sets the speed."""
        assert self.job is not None
        held = self.held
        parts = [held[resource] / amount for resource, amount in total(self.job.requests).items() if resource in held]
        remaining = self.ctx.remaining_work(WORK) * self.speed if self.speed else self.job.duration
        self.speed = min([1.0, *parts])
        if self.job.duration is not None and remaining is not None:
            self.ctx.work(WORK, round(remaining / self.speed))

    def finish_job(self) -> None:
        if self.check_leases():
            self.end_job()

    def end_job(self) -> None:
        """Release the resources of the current job, and go on to the next."""
        assert self.job is not None
        name, self.job = self.job.name, None
        self.release_all()
        self.ctx.note(notes.Finished(name))
        self.schedule_job()

    def abort(self) -> None:
        """Release everything, and retry the job after a random delay that doubles with each failure."""
        self.release_all()
        backoff = self._renewal_interval << min(self.failed_attempts, MAX_BACKOFF_DOUBLINGS)
        self.failed_attempts += 1
        self.ctx.set_timer(RETRY_TIMER, vary(backoff / SECOND, self.rng))

    def release_all(self) -> None:
        for owner in self.holdings:
            self.ctx.send(owner, Release(self.attempt))  # If it is lost, the lease frees the resources.
        self.holdings = {}
        self.pending = None
        self.later = []
        self.speed = 0.0
        for timer in (RENEWAL_TIMER, RETRY_TIMER, PREPARATION, WORK):
            self.ctx.cancel_timer(timer)

    # The owners' answers

    def on_grant(self, sender: int, grant: Grant) -> None:
        holding = self.extend_lease(sender, grant)
        if holding is not None and grant.version > holding.version:
            self.take(sender, holding, grant)

    def on_counter_offer(self, sender: int, offer: CounterOffer) -> None:
        holding = self.extend_lease(sender, offer)
        if holding is None or offer.version < holding.version:
            return
        is_new = offer.version > holding.version
        if is_new:
            holding.has_declined = not (offer.is_binding or self.is_acceptable(holding, offer))
        self.ctx.send(sender, (Decline if holding.has_declined else Accept)(self.attempt, offer.version))
        if is_new and holding.has_declined:
            holding.version = offer.version
            self.ctx.note(notes.Declined(excess(offer.amounts, holding.amounts)))
        elif is_new:
            self.take(sender, holding, offer)

    def is_acceptable(self, holding: Holding, offer: CounterOffer) -> bool:
        """Return whether `offer` meets at least `min_share` of the pending request."""
        offered = excess(offer.amounts, holding.amounts)
        return self.pending is not None and all(
            offered.get(resource, 0) / amount >= self.params.min_share
            for resource, amount in self.pending.amounts.items()
        )

    def take(self, owner: int, holding: Holding, terms: Terms) -> None:
        """Hold the amounts in `terms`, which answer the pending request or change an earlier grant."""
        before = holding.amounts
        holding.amounts = terms.amounts
        holding.version = terms.version
        if self.is_pending(owner, terms.serial):
            self.ctx.note(notes.Acquired(excess(terms.amounts, before)))
            self.proceed()
        else:
            self.ctx.note(notes.Resized(terms.amounts))
            if self.speed:
                self.work()

    def on_deny(self, sender: int, deny: Deny) -> None:
        if self.pending is None or deny.attempt != self.attempt or not self.is_pending(sender, deny.serial):
            return
        self.ctx.note(notes.Denied(self.pending.amounts, deny.reason))
        if deny.is_final:
            self.withdraw(self.pending.amounts)
        else:
            self.abort()

    def withdraw(self, amounts: Amounts) -> None:
        """Remove a request that can never be granted from the job, and continue without it."""
        assert self.job is not None
        requests = list(self.job.requests)
        for index in reversed(range(len(requests))):
            if amounts.items() <= requests[index].items():
                requests[index] = excess(requests[index], amounts)
                break
        self.job = replace(self.job, requests=tuple(filter(None, requests)))
        self.proceed()

    def is_pending(self, owner: int, serial: int) -> bool:
        return self.pending is not None and self.pending.owner == owner and serial == self.serial

    # Leases

    def renew_leases(self) -> None:
        """Renew every lease. The pending request is repeated instead, in case it or its answer was lost."""
        if not self.check_leases():
            return
        pending = self.pending
        for owner, holding in self.holdings.items():
            if pending is not None and owner == pending.owner:
                self.send_request(pending)
            else:
                self.ctx.send(owner, Renew(self.attempt, self.ctx.steady, holding.version))
        if pending is not None and self.params.policy == "detect":
            self.send_probe(pending)
        self.ctx.set_timer(RENEWAL_TIMER, self._renewal_interval)

    def on_renewed(self, sender: int, renewed: Renewed) -> None:
        self.extend_lease(sender, renewed)

    def extend_lease(self, owner: int, reply: Renewed | Terms) -> Holding | None:
        """Extend the lease that `reply` confirms, and return its holding. Return None if the reply is out of date.

        The lease counts from when the process asked for it, so it ends here before it ends at the owner.
        """
        holding = self.holdings.get(owner)
        if holding is None or reply.attempt != self.attempt:
            return None
        holding.expires = max(holding.expires, reply.stamp + self._trusted_time)
        return holding

    def on_expired(self, sender: int, expired: Expired) -> None:
        if expired.attempt == self.attempt and sender in self.holdings:
            self.lose_lease(sender)

    def check_leases(self) -> bool:
        """Return whether all leases are valid. If one is not, abort the attempt."""
        for owner, holding in self.holdings.items():
            if not self.may_use(holding):
                self.lose_lease(owner)
                return False
        return True

    def lose_lease(self, owner: int) -> None:
        assert self.job is not None
        self.ctx.note(notes.LeaseLost(owner, self.job.name))
        self.abort()

    # Deadlock detection; see edge_chasing.py

    def send_probe(self, pending: Pending) -> None:
        """Start a probe, unless the process holds nothing and so cannot be part of a cycle."""
        if self.is_holding:
            self.ctx.send(pending.owner, Probe(self.attempt, self.id, self.serial, self.rank))

    def on_probe(self, sender: int, probe: Probe) -> None:
        if self.job is None or self.pending is None or probe.attempt != self.attempt:
            return
        if probe.initiator != self.id:
            if edge_chasing.may_pass(probe, self.rank):
                self.ctx.send(self.pending.owner, probe)
        elif probe.serial == self.serial:
            self.ctx.note(notes.Victim(self.job.name))
            self.abort()
