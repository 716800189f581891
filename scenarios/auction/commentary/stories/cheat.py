"""The story of a defaulter: a contractor that underbids, reports progress and never delivers."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, screen_time, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.auction.checks.faults import FAKES_WORK, UNDERCUT_RATIO
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import TaskStory, unfinished_award
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.award_text import RoundReasons
from scenarios.auction.protocol.manager.reputation import MIN_TRUST
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange

LOST_BID_WAIT_S = 45  # on the screen, from the end of the first lease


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

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        cheats = [one for one in change.agents if sim.agents[one].mode == FAKES_WORK and change.effect is Effect.LIES]
        bidders = [one for one in cheats if any(can_exchange(sim, one, leader.id) for leader in waiting.leaders(sim))]
        return cls(sim, bidders) if bidders else None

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
        held = (unfinished_award(sim, cheat, leader) for cheat in self.cheats for leader in waiting.leaders(sim))
        followed = next(filter(None, held), None)
        record = followed and followed.record(sim)
        if not (followed and record) or record.overdue or not cluster.running_task(sim, record.winner, record.task.id):
            return None
        self.adopt(followed)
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

    @stage("Wait until it is overdue", "{task} did not become overdue")
    def overdue(self, sim: AuctionRun) -> StoryStop | None:
        record, manager = self.subject.record(sim), self.subject.manager(sim)
        if record is None or not record.overdue:
            return self.pass_on(sim) if self.subject.first(notes.TrustLowered) else None
        age, lease = (
            format_span(sim.now - self.subject.leases[0].start),
            format_span(manager.contract_net.leases.length),
        )
        promised = self.subject.promised
        limit = f"{OVERDUE_FACTOR} × the promised {format_span(promised)}" if promised else "the longest time allowed"
        return StoryStop(
            f"{self.name}'s false reports renew the lease. But {self.task} has no result after {age}, "
            f"more than {limit} plus a lease of {lease}. So {manager.name} stops renewing it.",
            f"{self.task} exceeds {limit} + {lease}: no more renewals.",
        )

    @stage("Let the lease expire", "The lease of {name} on {task} did not expire")
    def trust_falls(self, sim: AuctionRun) -> StoryStop | None:
        return sentences.failed_award(sim, self.subject)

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
        """Return whether the cheat has a rival, and a further round of bidding can take place soon enough."""
        has_rival = any(contractor.id != self.cheat for contractor in sim.alive(Contractor))
        is_recent = sim.now - self.subject.leases[0].end < screen_time(sim, LOST_BID_WAIT_S)
        return has_rival and is_recent and not sim.over

    def _describe_lost_bid(self, sim: AuctionRun, award: Noted[notes.Awarded]) -> StoryStop | None:
        """Return the stop about `award` if the cheat's bid was the lowest, and has lost because of its trust.

        With several markets, the cheat can instead win at a manager that has yet to see it fail.
        """
        manager = one_of(Manager, sim, award.agent)
        record = manager.tasks[award.data.task]
        bid, reasons = record.bids.get(self.cheat), RoundReasons(record, sim.params, sim.name_of)
        ranking = sim.params.ranking
        if award.data.to == self.cheat and manager.market != self.subject.market and not record.trust.get(self.cheat):
            brief = f"{self.name} wins {record.task.id} from {manager.name}, which still trusts it fully."
            return StoryStop(
                f"{brief} Managers do not share their trust, so each must see the cheat fail.", brief, award
            )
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
