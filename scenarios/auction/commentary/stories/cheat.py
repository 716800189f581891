"""The stories of a defaulter: a contractor that underbids, reports progress and never delivers."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, stage
from engine.runtime.trace.trace import Noted
from scenarios.auction.checks.faults import UNDERCUT_RATIO
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory, unfinished_award
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.award_text import RoundReasons
from scenarios.auction.protocol.manager.reputation import FAILURE_TRUST_FACTOR, MIN_TRUST
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun


class Cheat(TaskStory):
    """Follows the first task that one of the `cheats` holds, until the manager's trust makes its low bid lose."""

    hears = (notes.Awarded,)

    def __init__(self, sim: AuctionRun, cheats: list[int]) -> None:
        super().__init__(sim)
        self.cheats = cheats
        self.cheat = cheats[0]
        self.name = abbreviate_list([sim.names[cheat] for cheat in cheats], 2)
        self._awards_read = 0
        self._lost_bid: tuple[str, StoryStop] | None = None  # the task, and the stop about it

    def open(self, sim: AuctionRun) -> StoryStop:
        who = (
            f"{self.name} is now a cheat. It"
            if len(self.cheats) == 1
            else f"{len(self.cheats)} contractors cheat. Each"
        )
        bids = f"{who} bids {UNDERCUT_RATIO:.0%} of its cost"
        return StoryStop(
            f"{bids}, reports progress and never delivers. The manager cannot see costs, so it cannot tell.",
            f"{bids}, and never delivers.",
        )

    def follow(self, sim: AuctionRun) -> None:
        super().follow(sim)
        awards = self.notes(notes.Awarded)
        if self.followed and self.followed.first(notes.TrustLowered):
            for award in awards[self._awards_read :]:
                if self._lost_bid is None and (stop := self._describe_lost_bid(sim, award)):
                    self._lost_bid = award.data.task, stop
        self._awards_read = len(awards)

    @stage("Wait for its first award", "No task went to {name}")
    def award(self, sim: AuctionRun) -> StoryStop | None:
        record = next(filter(None, [unfinished_award(sim, cheat) for cheat in self.cheats]), None)
        if record is None or record.overdue or not cluster.running_task(sim, record.winner, record.task.id):
            return None
        self.adopt(FollowedTask(sim, record))
        self.cheat, self.name = record.winner, sim.names[record.winner]
        cost = sim.params.task_cost(record.task, one_of(Contractor, sim, self.cheat).profile)
        bid = record.bids.get(self.cheat)
        award = self.first(notes.Awarded, lambda note: note.data.task == self.task)
        if award is None or bid is None or bid.amount >= cost:
            brief = f"{self.name} holds {self.task}, and will not finish it."
            return StoryStop(f"{brief} Its award is a lease, which each progress report renews.", brief)
        return StoryStop(
            f"{self.task} would cost {self.name} {cost:.2f}. {sentences.how_won(sim, record)}",
            f"{self.task} would cost {self.name} {cost:.2f}, but it bids {bid.amount:.2f} and wins.",
            award,
        )

    @stage("Watch the fake work", "The promised time for {task} did not pass")
    def fake_work(self, sim: AuctionRun) -> StoryStop | None:
        subject = self.subject
        lease = subject.leases[0]
        if early := self._early_ending(sim):
            return early
        if not lease.renewals or lease.renewals[-1] <= lease.start + subject.promised:
            return None
        promise = (
            f"promised {self.task} in {format_span(subject.promised)}" if subject.promised else f"holds {self.task}"
        )
        return StoryStop(
            f"{self.name} {promise}, but only pretends to work. Its false progress reports keep renewing the lease.",
            f"{self.name} {promise}. Its false reports renew the lease.",
        )

    @stage("Wait until it is overdue", "{task} did not become overdue")
    def overdue(self, sim: AuctionRun) -> StoryStop | None:
        record, manager = self.subject.record(sim), self.subject.manager(sim)
        if record is None or not record.overdue:
            return self._early_ending(sim)
        age, lease = (
            format_span(sim.now - self.subject.leases[0].start),
            format_span(manager.contract_net.leases.length),
        )
        promised = self.subject.promised
        limit = f"{OVERDUE_FACTOR} × the promised {format_span(promised)}" if promised else "the longest time allowed"
        return StoryStop(
            f"{self.task} has no result after {age}, which is more than {limit} plus a lease of {lease}. "
            f"So {manager.name} cancels the award, and stops renewing the lease.",
            f"{self.task} exceeds {limit} + {lease}: no more renewals.",
        )

    @stage("Let the lease expire", "The lease of {name} on {task} did not expire")
    def trust_falls(self, sim: AuctionRun) -> StoryStop | None:
        lowered = self.subject.first(notes.TrustLowered)
        if lowered is None:
            return None
        trust = format_trust(lowered.data.trust)
        return StoryStop(
            f"The lease expires, and {sim.names[lowered.agent]} takes {self.task} back. "
            f"A failed award multiplies the trust in {self.name} by {FAILURE_TRUST_FACTOR:g}, to {trust}.",
            f"The lease on {self.task} expires. The trust in {self.name} falls to {trust}.",
            self.subject.first(notes.LeaseLost),
        )

    @stage("Wait until its bid loses", "No lowest bid of {name} lost")
    def bid_loses(self, sim: AuctionRun) -> StoryStop | None:
        if self._lost_bid is None:
            outcome = None if self._can_be_outbid(sim) else self.outcome.find(self, sim)
            return outcome and outcome._replace(is_ending=True)
        self.other_round, stop = self._lost_bid
        return stop

    @stage("Check the payment", "{task} did not end")
    def outcome(self, sim: AuctionRun) -> StoryStop | None:
        subject = self.subject
        if not sentences.is_settled(sim, subject):
            return None
        won = {self.task} | {note.data.task for note in self.notes(notes.Awarded) if note.data.to == self.cheat}
        if paid := [task for task in sorted(won) if self.name in sentences.payees(sim, task)]:
            return StoryStop(f"{self.name} was paid for {paid[0]}.", tone="bad")
        unpaid = f"{self.name} won {plural(len(won), 'task')}, and was paid nothing"
        if failure := sentences.failed_task(sim, subject):
            return failure._replace(text=f"{unpaid}. But {failure.text}", brief=f"{unpaid}. {self.task} is not done.")
        delay = format_span(subject.leases[-1].start - subject.leases[0].start)
        return StoryStop(
            f"{unpaid}, because a manager pays only for a result. {sentences.payees(sim, self.task)[0]} completed "
            f"the first one, {self.task}, but could start only {delay} after the cheat.",
            f"{unpaid}. {self.task} started {delay} late.",
            tone="good",
        )

    def _can_be_outbid(self, sim: AuctionRun) -> bool:
        """Return whether the cheat has a rival, and a further round of bidding can take place."""
        has_rival = any(contractor.id != self.cheat for contractor in sim.alive(Contractor))
        return has_rival and not sim.over

    def _early_ending(self, sim: AuctionRun) -> StoryStop | None:
        """Return the ending for a cheat that has lost its task before that became overdue."""
        lowered = self.subject.first(notes.TrustLowered)
        if lowered is None:
            return None
        lost, trust = f"{self.name} loses {self.task} before it is overdue", format_trust(lowered.data.trust)
        cause = "no report renewed its lease in time" if self.subject.leases[0].has_expired else "it returned the task"
        return StoryStop(
            f"{lost}: {cause}. Its trust falls to {trust}.", f"{lost}. Its trust is {trust}.", is_ending=True
        )

    def _describe_lost_bid(self, sim: AuctionRun, award: Noted[notes.Awarded]) -> StoryStop | None:
        """Return the stop about `award` if the cheat's bid was the lowest, and has lost because of its trust."""
        manager = one_of(Manager, sim, award.agent)
        record = manager.tasks[award.data.task]
        bid, reasons = record.bids.get(self.cheat), RoundReasons(record, sim.params, sim.name_of)
        ranking = sim.params.ranking
        if bid is None or not reasons.has_winner or record.winner == self.cheat:
            return None
        if ranking.prefers(award.data.best, bid.amount):
            return None
        task, winner = record.task.id, sim.names[record.winner]
        best = f"{self.name} bids {ranking.best} for {task}, {bid.amount:.2f}"
        win = f"{winner} wins with {reasons.amount(record.winner):.2f}."
        if self.cheat in manager.reputation.barred and reasons.is_ignored(self.cheat):
            trust = format_trust(manager.reputation.trust[self.cheat])
            return StoryStop(
                f"{best}. But failed awards have cut its trust to {trust}, and below {MIN_TRUST:.0%} "
                f"{manager.name} ignores its bids. {win}",
                f"{self.name} bids {ranking.best} for {task}, but is barred at {trust} trust. {winner} wins.",
                award,
            )
        if self.cheat not in record.trust:
            return None
        trust = format_trust(record.trust[self.cheat])
        counted = f"{ranking.weighted(bid.amount, record.trust[self.cheat]):.2f}"
        return StoryStop(
            f"{best}. But {manager.name} {ranking.weight_verb} the bid by its trust in {self.name}, {trust}, "
            f"so it counts as {counted}. {win}",
            f"{self.name} bids {ranking.best}, but {bid.amount:.2f} {ranking.weight_sign} {trust} trust = {counted}. "
            f"{winner} wins {task}.",
            award,
        )


class CheatStops(Story):
    """A defaulter becomes honest. The manager's trust in it does not change."""

    def __init__(self, sim: AuctionRun, contractor: int) -> None:
        super().__init__(sim)
        self.contractor = contractor

    def open(self, sim: AuctionRun) -> StoryStop:
        manager = min(cluster.acting_managers(sim), key=lambda one: cluster.next_trust(one, self.contractor))
        text, brief = sentences.trust_effect(sim, manager, self.contractor)
        name = sim.names[self.contractor]
        return StoryStop(f"{name} is honest again, but no manager is told. {text}", f"{name} is honest again. {brief}")

    def restate(self, sim: AuctionRun) -> StoryStop:
        return self.open(sim)
