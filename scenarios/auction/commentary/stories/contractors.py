"""The stories of a contractor that is absent, loses a task, or returns."""

from typing import ClassVar

from engine.base.duration import NEVER, format_span
from engine.declarations.notes import Note
from engine.declarations.stories import Story, StoryStop, fitting_brief, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.awards import RoundReasons
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory, unfinished_award
from scenarios.auction.commentary.stories.late_bids import LateBids
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.reputation import MIN_TRUST
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange


def _separated(sim: AuctionRun, change: FaultOrRepair) -> list[tuple[int, Manager]]:
    """Return each contractor that `change` separates from a leader, with that leader."""
    pairs = [(one.id, leader) for leader in waiting.leaders(sim) for one in cluster.workers(sim)]
    return [(contractor, leader) for contractor, leader in pairs if change.separates(contractor, leader.id)]


class LostTask(TaskStory):
    """A contractor loses its lease, and another completes its task. If a faulty link is the cause, it can repeat."""

    cues: ClassVar[tuple[type[Note], ...]] = (notes.TrustLowered, notes.Awarded)
    usual_plan = ("lease_ends", "new_award", "result", "later_rounds")

    def __init__(self, sim: AuctionRun, followed: FollowedTask) -> None:
        super().__init__(sim, followed)
        self.contractor = followed.leases[0].holder
        self.name = sim.names[self.contractor]

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        followed = next(filter(None, (unfinished_award(sim, *pair) for pair in _separated(sim, change))), None)
        return cls(sim, followed) if followed else None

    @classmethod
    def at_cue(
        cls, sim: AuctionRun, change: FaultOrRepair, cue: Noted[notes.TrustLowered | notes.Awarded]
    ) -> Story | None:
        holder = cue.data.to if isinstance(cue.data, notes.Awarded) else cue.data.contractor
        is_failure = isinstance(cue.data, notes.TrustLowered) or sim.agents[holder].mode == "silent"
        if not (is_failure and change.concerns(holder, cue.agent)) or sim.agents[cue.agent] not in waiting.leaders(sim):
            return None
        if isinstance(told := sim.fault_log.stories.latest, LateBids) and not told.is_over:
            return None  # it must first tell how the manager adapts to the same fault
        followed = FollowedTask.from_award(sim, cue.data.task, holder, before=cue.index)
        story = cls(sim, followed) if followed else None
        if story and sim.agents[holder].mode == "honest" and story._describe_repetition(sim):
            story.plan = ["lease_ends", "repetition"]
        return story

    def open(self, sim: AuctionRun) -> StoryStop:
        absence = sentences.absence(sim, self.contractor, self.subject.manager(sim).id)
        return StoryStop(
            f"{absence} while it held {self.task}. An award is a lease that only reports can renew.",
            fitting_brief(
                f"{absence}, so it could not renew its lease on {self.task}.", f"{absence} while it held {self.task}."
            ),
        )

    @stage("Watch the lease", "The lease of {name} on {task} did not end")
    def lease_ends(self, sim: AuctionRun) -> StoryStop | None:
        return sentences.failed_award(sim, self.subject) or self._early_ending(sim, "within the lease")

    def _early_ending(self, sim: AuctionRun, when: str) -> StoryStop | None:
        """Return the ending for a task that has ended without a new award. Its holder's result may have come `when`."""
        paid, failure = self.subject.first(notes.Paid), sentences.failed_task(sim, self.subject)
        if failure or paid is None:
            return failure
        return StoryStop(
            f"{sim.names[paid.agent]} paid {self.name} for {self.task}, because its result came {when}.",
            f"{self.name} was paid: its result came {when}.",
            paid,
            is_ending=True,
        )

    @stage("Wait for the new auction", "No contractor won {task}")
    def new_award(self, sim: AuctionRun) -> StoryStop | None:
        award, record = self.subject.latest(notes.Awarded), self.subject.record(sim)
        if award is None or record is None:
            return self._early_ending(sim, "late, but before a new award") or self._tell_wait(sim)
        if record.state not in ("awarded", "done") or self.subject.is_award_pending(sim):
            return sentences.failed_task(sim, self.subject)
        win, reasons = sentences.describe_win(sim, record), RoundReasons(sim, record)
        source = reasons.price_source() if reasons.has_winner else f"{record.price:.2f}"
        article = "the " if source.startswith(sim.params.ranking.limit_name) else ""
        return StoryStop(sentences.extended(win, after=f"The price was {article}{source}."), win, award)

    def _tell_wait(self, sim: AuctionRun) -> StoryStop | None:
        """Return an extra stop, once, if a new round has ended without a bid because the contractors are busy."""
        record = self.subject.record(sim)
        if record is None or record.state != "waiting" or record.bids or self.plan.count("new_award") > 1:
            return None
        if not record.refusals or not all(refusal.busy for refusal in record.refusals.values()):
            return None
        self.plan.insert(self.stops, "new_award")
        return StoryStop(
            f"Nobody bid for {self.task}, because each contractor that replied was working, "
            "or had bid for another task.",
            f"Nobody bid for {self.task}, because the contractors were busy.",
        )

    @stage("Let the winner finish", "No contractor completed {task}")
    def result(self, sim: AuctionRun) -> StoryStop | None:
        paid = self.subject.first(notes.Paid)
        if (failure := sentences.failed_task(sim, self.subject)) or paid is None:
            return failure
        if violation := violation_stop(sim):
            return violation
        is_awaited = self.contractor not in sim.lifecycle.left and not can_exchange(sim, self.contractor, paid.agent)
        if not (is_awaited and cluster.has_tasks_left(sim)):
            self.omit("later_rounds")
        winner, delivered = sim.names[paid.data.to], self.subject.latest(notes.Delivered)
        done = f"{winner} {'redid' if self.subject.leases[0].renewals else 'completed'} {self.task}"
        if unpaid := [name for name in sentences.doers(sim, self.task) if name != winner]:
            return StoryStop(
                f"{unpaid[0]} did {self.task} unpaid, because its result did not arrive in time. {winner} redid it "
                f"for {paid.data.amount:.2f}.",
                f"{winner} redid {self.task}, because {unpaid[0]}'s result was not in time.",
                delivered,
            )
        return StoryStop(
            f"{done} for {paid.data.amount:.2f}. Its lease began only after the first one had ended.",
            f"{done}, after the first task lease had ended.",
            delivered,
            "good",
        )

    @stage("See what remains", "{name} was not asked for a bid")
    def later_rounds(self, sim: AuctionRun) -> StoryStop:
        kept = f"{self.subject.manager(sim).name} kept waiting for {self.name}"
        article, state = ("a", "crashed") if sim.lifecycle.is_down(self.contractor) else ("an", "absent")
        return StoryStop(
            f"{kept} in each round, because it cannot tell {article} {state} contractor from a slow one.",
            f"{kept}, because it might only be slow.",
            tone="warn",
        )

    @stage("See why it can repeat", "The link of {name} was repaired")
    def repetition(self, sim: AuctionRun) -> StoryStop | None:
        return violation_stop(sim) or self._describe_repetition(sim)

    def _describe_repetition(self, sim: AuctionRun) -> StoryStop | None:
        """Return the rule by which an open but faulty link ends further leases, or None if it has no such fault."""
        manager, lease = self.subject.manager(sim), format_span(sim.params.task_lease.length)
        round_trip = waiting.round_trip(sim, self.contractor, manager.id)
        if round_trip == NEVER:
            return None
        if loss := sentences.loss_between(sim, self.contractor, manager.id):
            return StoryStop(
                f"More leases can expire at {loss} loss, because a renewal needs a report and its reply "
                f"within {lease}.",
                "More task leases can expire: lost reports look like a crash.",
                tone="warn",
            )
        if round_trip <= sim.params.reply_timeout:
            return None
        trip = format_span(round_trip)
        return StoryStop(
            f"More leases can expire, because a renewal's round trip of {trip} counts against the lease of {lease}.",
            f"More task leases can expire, because a renewal takes {trip}.",
            tone="warn",
        )


class Bar(TaskStory):
    """The awards to a contractor that can still bid keep failing, until the manager bars it."""

    cues = (notes.Barred,)
    hears = (notes.TrustLowered, notes.Barred)

    @classmethod
    def at_cue(cls, sim: AuctionRun, change: FaultOrRepair, cue: Noted[notes.Barred]) -> Story | None:
        pair = cue.data.contractor, cue.agent
        is_response = not change.is_repair and change.concerns(*pair) and can_exchange(sim, *pair)
        return cls(sim) if is_response and waiting.work_markets(sim) else None

    @stage("Wait for the bar", "No contractor was barred")
    def bar(self, sim: AuctionRun) -> StoryStop:
        barred = self.notes(notes.Barred)[0]
        agent, trust = sim.agents[barred.data.contractor], format_trust(barred.data.trust)
        failure = self.first(notes.TrustLowered, lambda note: note.data.contractor == agent.id)
        if failure and (followed := FollowedTask.from_award(sim, failure.data.task, agent.id, before=barred.index)):
            self.adopt(followed)
        bar = f"{sim.names[barred.agent]} barred {'the honest ' if agent.mode == 'honest' else ''}{agent.name}"
        return StoryStop(
            f"{bar} for {format_span(barred.data.lasts)}, because failed awards had cut its trust to {trust}, "
            f"below {MIN_TRUST:.0%}.",
            f"{bar}: too many of its awards failed.",
            barred,
            "warn",
        )


class HolderRestart(LostTask):
    """The contractor of a `LostTask` restarts before another has completed its task."""

    cues = ()

    def __init__(self, sim: AuctionRun, loss: LostTask) -> None:
        super().__init__(sim, loss.subject)
        self.follow(sim)
        if self.subject.first(notes.TrustLowered):
            self.omit("lease_ends")
        if self.subject.first(notes.Awarded):
            self.omit("new_award")

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        """A contractor that returns without a restart still has its work, so an unfinished `LostTask` continues."""
        loss = change.previous
        if type(loss) is not LostTask or loss.start != loss.change.time or not change.is_repair:
            return None
        if loss.is_over or loss.subject.first(notes.Paid):
            return None
        return cls(sim, loss) if change.has_restarted(sim, loss.contractor) else loss

    def open(self, sim: AuctionRun) -> StoryStop:
        if "lease_ends" not in self.plan:
            return sentences.tell_trust(sim, self.subject.manager(sim), self.contractor, f"{self.name} restarted.")
        return StoryStop(
            f"{self.name} restarted with no memory of {self.task}, so it could not renew the lease.",
            f"{self.name} restarted, but the crash had erased its work on {self.task}.",
        )


class MissingReply(TaskStory):
    """A contractor without a lease is absent. Each round then lasts until the time for bids is over."""

    hears = (notes.Announced, notes.Awarded)

    def __init__(self, sim: AuctionRun, contractor: int, manager: Manager) -> None:
        super().__init__(sim)
        self.contractor = contractor
        self.manager = manager.id
        self.name = sim.names[contractor]

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        return next((cls(sim, *pair) for pair in _separated(sim, change)), None)

    def open(self, sim: AuctionRun) -> StoryStop:
        absence = sentences.absence(sim, self.contractor, self.manager)
        if self.contractor in sim.lifecycle.left:
            return StoryStop(
                f"{absence} while it had no task. A manager learns of that, unlike a crash, and stops asking it.",
                f"{absence}, so later rounds do not ask it for a bid.",
                is_ending=True,
            )
        return StoryStop(
            f"{absence} while it had no task. A manager is not told, and keeps asking for bids.",
            f"{absence}, but nobody told the manager.",
        )

    @stage("Wait for an award", "No task was announced and awarded")
    def next_award(self, sim: AuctionRun) -> StoryStop | None:
        for award in [one for one in self.notes(notes.Awarded) if one.agent == self.manager]:
            task, manager = award.data.task, sim.names[award.agent]
            if award.data.to == self.contractor:
                return None  # it bid before the fault, so `LostTask` takes over
            calls = [one for one in self.notes(notes.Announced) if one.data.task == task and one.index < award.index]
            if calls:
                self.adopt(FollowedTask(sim, award))
                wait = format_span(award.time - calls[-1].time)
                return StoryStop(
                    f"{manager} waited {wait} to award {task}, because a round ends early only if all reply, and "
                    f"{self.name} did not.",
                    f"{manager} waited {wait} to award {task}, because {self.name} was silent.",
                    award,
                )
        return None


class ContractorReturn(Story):
    """A fault of some contractors has ended, and no story follows a task that they have lost. Their trust remains."""

    def __init__(self, sim: AuctionRun, contractor: int, manager: Manager) -> None:
        super().__init__(sim)
        self.contractor = contractor
        self.market = manager.market

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        own = change.agents if all(isinstance(sim.agents[one], Contractor) for one in change.agents) else ()
        pairs = [
            (one.id, leader)
            for leader in waiting.leaders(sim)
            for one in cluster.workers(sim)
            if (one.id in own or change.reconnects(one.id, leader.id)) and can_exchange(sim, one.id, leader.id)
        ]
        if not (change.is_repair and pairs):
            return None
        return cls(sim, *min(pairs, key=lambda pair: cluster.next_trust(pair[1], pair[0])))

    def open(self, sim: AuctionRun) -> StoryStop:
        manager = cluster.acting_manager(sim, self.market)
        return sentences.tell_trust(sim, manager, self.contractor, f"{self.change.cause}.")
