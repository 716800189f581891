"""The story of a defaulter: a contractor that underbids, reports progress and never delivers."""

from engine.base.duration import format_span
from engine.base.plural import abbreviate_list
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, screen_time, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.auction.checks.faults import FAKES_WORK, UNDERCUT_RATIO
from scenarios.auction.commentary.awards import RoundReasons
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import TaskStory, unfinished_award
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager.agent import Manager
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
        who = self.name if len(self.cheats) == 1 else f"{len(self.cheats)} contractors"
        return StoryStop(
            f"{who} began to cheat. A cheat bids {UNDERCUT_RATIO:.0%} of its hidden cost, fakes progress "
            "and never delivers.",
            f"{who} began to underbid, and to fake the work.",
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
            return StoryStop(
                f"{self.name} already held {self.task}. Progress reports renew a lease, and no manager can check them.",
                f"{self.name} already held {self.task}, and false reports renew a lease.",
            )
        win = sentences.describe_win(sim, record)
        return StoryStop(
            sentences.extended(win, after=f"The work would have cost it {cost:.2f}."),
            f"{self.name} won {self.task} with a bid of {bid.amount:.2f}, below its cost of {cost:.2f}.",
            award,
        )

    @stage("Wait until it is overdue", "{task} did not become overdue")
    def overdue(self, sim: AuctionRun) -> StoryStop | None:
        record, manager = self.subject.record(sim), self.subject.manager(sim)
        if record is None or not record.overdue:
            return self.pass_on(sim) if self.subject.first(notes.TrustLowered) else None
        promised = self.subject.promised
        limit = f"{OVERDUE_FACTOR} × the promised {format_span(promised)}" if promised else "the longest time allowed"
        return StoryStop(
            f"{manager.name} stopped accepting {self.name}'s reports, because {self.task} took over {limit}, "
            "plus one lease.",
            f"{manager.name} stopped renewing the lease on {self.task}: the work was overdue.",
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
        paid = self.subject.first(notes.Paid)
        if (failure := sentences.failed_task(sim, self.subject)) or paid is None:
            return failure
        unpaid = f"{self.name} got nothing for {self.task}"
        return StoryStop(
            f"{unpaid}, because a manager pays only for a result. {sim.names[paid.data.to]} did the work instead.",
            f"{unpaid}: a manager pays only for a result.",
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
        bid, reasons = record.bids.get(self.cheat), RoundReasons(sim, record)
        ranking = sim.params.ranking
        if award.data.to == self.cheat and manager.market != self.subject.market and not record.trust.get(self.cheat):
            win = f"{self.name} won {record.task.id} from {manager.name}"
            return StoryStop(
                f"{win}, because managers do not share their trust: each must see the cheat fail.",
                f"{win}, because managers share no trust.",
                award,
            )
        if bid is None or not reasons.has_winner or record.winner == self.cheat:
            return None
        if ranking.prefers(award.data.best, bid.amount):
            return None
        loss = f"{self.name} lost {record.task.id}"
        full_loss = f"{loss} to {sim.names[record.winner]}'s {reasons.amount(record.winner):.2f}"
        if self.cheat in manager.reputation.barred and reasons.is_ignored(self.cheat):
            percent = format_trust(manager.reputation.trust[self.cheat])
            return StoryStop(
                f"{full_loss} despite the {ranking.best} bid, because it was barred: {percent} trust is below "
                f"{MIN_TRUST:.0%}.",
                f"{loss}, because it was barred at {percent} trust.",
                award,
            )
        if self.cheat not in record.trust:
            return None
        trust = record.trust[self.cheat]
        weighting = f"{bid.amount:.2f} {ranking.weight_sign} {format_trust(trust)} trust"
        counted = f"{ranking.weighted(bid.amount, trust):.2f}"
        return StoryStop(
            f"{full_loss} despite the {ranking.best} bid, because {weighting} counts as {counted}.",
            f"{loss}: at {format_trust(trust)} trust, its {bid.amount:.2f} counted as {counted}.",
            award,
        )
