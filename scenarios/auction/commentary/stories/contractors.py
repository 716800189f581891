"""The stories of a contractor that crashes or restarts."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import format_span
from engine.declarations.stories import Stage, Story, StoryStop, stage
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.manager.reputation import FAILURE_TRUST_FACTOR
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun


class LostTask(TaskStory):
    """The way of a task from a contractor that has lost it to the next one."""

    def __init__(self, sim: AuctionRun, followed: FollowedTask) -> None:
        super().__init__(sim, followed)
        self.contractor = followed.leases[0].holder
        self.name = sim.names[self.contractor]

    @stage("Let the lease expire", "The lease of {name} on {task} did not expire")
    def lease_ends(self, sim: AuctionRun) -> StoryStop | None:
        lowered = self.subject.first(notes.TrustLowered)
        if lowered is None:
            return sentences.failed_task(sim, self.subject)
        manager, trust = sim.names[lowered.agent], format_trust(lowered.data.trust)
        fall = f"A failed award multiplies the trust in {self.name} by {FAILURE_TRUST_FACTOR:g}, to {trust}."
        if self.subject.leases[0].has_expired:
            return StoryStop(
                f"No report has renewed the lease, so it expires, and {manager} takes {self.task} back. {fall}",
                f"With no report, the lease on {self.task} expires. {self.name}'s trust falls to {trust}.",
                self.subject.first(notes.LeaseLost),
            )
        returned = f"{self.name} returns {self.task}, for which it has no valid bid."
        brief = f"{self.name} returns {self.task}. Its trust falls to {trust}."
        return StoryStop(f"{returned} {fall}", brief, self.subject.first(notes.GivenBack))

    @stage("Wait for the new auction", "No contractor won {task}")
    def new_award(self, sim: AuctionRun) -> StoryStop | None:
        award, record = self.subject.latest(notes.Awarded), self.subject.record(sim)
        if award is None or record is None:
            return sentences.failed_task(sim, self.subject)
        if record.state not in ("awarded", "done") or self.subject.is_award_pending(sim):
            return sentences.failed_task(sim, self.subject)
        manager, winner = sim.names[award.agent], sim.names[record.winner]
        return StoryStop(
            f"{manager} auctions {self.task} again, and the work starts over. {sentences.how_won(sim, record)}",
            f"{manager} auctions {self.task} again. {winner} wins, and starts it over.",
            award,
        )


class WinnerCrash(LostTask):
    """A contractor crashes while it has a lease, and another completes its task."""

    def open(self, sim: AuctionRun) -> StoryStop:
        manager = self.subject.manager(sim)
        lease = format_span(manager.contract_net.leases.length)
        return StoryStop(
            f"{self.name} crashes while it holds {self.task}, and {manager.name} is not told. "
            f"But an award is only a lease, which each progress report renews for {lease}.",
            f"{self.name} crashes. It holds {self.task} under a lease that reports must renew.",
        )

    @stage("Let the winner finish", "No contractor completed {task}")
    def result(self, sim: AuctionRun) -> StoryStop | None:
        subject = self.subject
        paid, delivered = subject.first(notes.Paid), subject.first(notes.Delivered)
        if (failure := sentences.failed_task(sim, subject)) or paid is None or delivered is None:
            return failure
        done = f"{sim.names[paid.data.to]} completes {self.task}"
        delay = format_span(subject.leases[-1].start - subject.leases[0].start)
        cost = f"The successful attempt began {delay} after the lost one."
        if sentences.is_broken(sim, "one-award"):
            broken = "Two contractors have held one task at once."
            return StoryStop(f"{done}. {broken} {cost}", f"{done}. {broken}", delivered, "bad")
        return StoryStop(
            f"{done}, and is paid {paid.data.amount:.2f}. No task ever had two holders at once. {cost}",
            f"{done}, started {delay} late. It never had two holders.",
            delivered,
            "good",
        )


class WinnerRestart(LostTask):
    """The contractor of a `WinnerCrash` restarts. If that is early, its task has yet to go to another."""

    def __init__(self, sim: AuctionRun, crash: WinnerCrash) -> None:
        super().__init__(sim, crash.subject)
        self.follow(sim)
        self._lost_work = crash.start - self.subject.leases[0].start
        self._has_lease = self.subject.first(notes.TrustLowered) is None
        self._needs_award = self.subject.first(notes.Awarded) is None

    def stages(self) -> Sequence[Stage]:
        return [*[self.lease_ends] * self._has_lease, *[self.new_award] * self._needs_award, self.outcome]

    def open(self, sim: AuctionRun) -> StoryStop:
        if self._has_lease:
            return StoryStop(
                f"{self.name} restarts with no memory of {self.task}. It sends no report, so the restart does not "
                "save its lease.",
                f"{self.name} restarts with no memory of {self.task}, so it cannot renew the lease.",
            )
        text, brief = sentences.trust_effect(sim, self.subject.manager(sim), self.contractor)
        return StoryStop(
            f"{self.name} restarts with no memory of {self.task}. {text}", f"{self.name} restarts. {brief}"
        )

    @stage("Check the payment", "No contractor was paid for {task}")
    def outcome(self, sim: AuctionRun) -> StoryStop | None:
        if (failure := sentences.failed_task(sim, self.subject)) or not sentences.is_settled(sim, self.subject):
            return failure
        done, paid = len(sentences.doers(sim, self.task)), len(sentences.payees(sim, self.task))
        counts = f"{self.task} was done {sentences.count_times(done)}, and paid {sentences.count_times(paid)}."
        lost = format_span(self._lost_work)
        return StoryStop(
            f"{counts} {self.name} had held it for {lost} when it crashed, and was paid nothing for that time.",
            f"{counts} The crash wasted {lost} of work.",
            tone="good" if done == paid == 1 else "warn",
        )


class IdleCrash(Story):
    """A contractor crashes while it has no lease. Each round then lasts until the time for bids is over."""

    hears = (notes.Announced, notes.Awarded)

    def __init__(self, sim: AuctionRun, contractor: int) -> None:
        super().__init__(sim)
        self.contractor = contractor
        self.name = sim.names[contractor]

    def open(self, sim: AuctionRun) -> StoryStop:
        return StoryStop(
            f"{self.name} crashes while it holds no unfinished task. "
            "The manager is not told, and still asks it for bids.",
            f"{self.name} crashes with no unfinished task. The manager is not told.",
        )

    @stage("Wait for the next award", "No task was announced and awarded")
    def next_award(self, sim: AuctionRun) -> StoryStop | None:
        for award in self.notes(notes.Awarded):
            task, manager = award.data.task, sim.names[award.agent]
            if award.data.to == self.contractor:
                brief = f"{self.name} bid before it crashed, and wins {task}. Its lease must expire."
                return StoryStop(f"{brief} Only then does {manager} auction the task again.", brief, award, "warn")
            calls = [one for one in self.notes(notes.Announced) if one.data.task == task and one.index < award.index]
            if calls:
                wait = format_span(award.time - calls[-1].time)
                return StoryStop(
                    f"{manager} awards {task} to {sim.names[award.data.to]} without a reply from {self.name}. "
                    f"A round with a missing reply lasts until the time for bids is over, so this one took {wait}.",
                    f"{manager} gets no reply from {self.name}, so awarding {task} takes {wait}.",
                    award,
                )
        return None


class ContractorRestart(Story):
    """A contractor restarts, and no story follows a task that it has lost."""

    def __init__(self, sim: AuctionRun, contractor: int) -> None:
        super().__init__(sim)
        self.contractor = contractor

    def open(self, sim: AuctionRun) -> StoryStop:
        manager = min(cluster.acting_managers(sim), key=lambda one: cluster.next_trust(one, self.contractor))
        text, brief = sentences.trust_effect(sim, manager, self.contractor)
        name = sim.names[self.contractor]
        return StoryStop(f"{name} restarts, and answers calls for bids again. {text}", f"{name} restarts. {brief}")

    def restate(self, sim: AuctionRun) -> StoryStop:
        return self.open(sim)
