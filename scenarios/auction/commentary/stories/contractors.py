"""The stories of a contractor that is absent, loses a task, or returns."""

from __future__ import annotations

from typing import ClassVar

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.notes import Note
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, screen_time, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory, unfinished_award
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.reputation import MIN_TRUST
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange, describe_absence

BAR_WAIT_S = 20  # on the screen, from the first failed award
MIN_BACKLOG = 4  # tasks without a contractor, from which a conclusion warns of them


def _separated(sim: AuctionRun, change: FaultOrRepair) -> list[tuple[int, Manager]]:
    """Return each contractor that `change` separates from a leader, with that leader."""
    pairs = [(one.id, leader) for leader in waiting.leaders(sim) for one in cluster.workers(sim)]
    return [(contractor, leader) for contractor, leader in pairs if change.separates(contractor, leader.id)]


def _describe_loss(sim: AuctionRun, change: FaultOrRepair, contractor: int, manager: int, holding: str) -> str:
    """Say what `change` has done, and that `contractor` holds `holding`."""
    if len(lost := [one for one, leader in _separated(sim, change) if leader.id == manager]) > 1:
        return f"{describe_absence(sim, lost, manager)}. {sim.names[contractor]} holds {holding}"
    return f"{sentences.absence(sim, contractor, manager)} while it holds {holding}"


class LostTask(TaskStory):
    """A contractor loses its lease, and another completes its task. If awards keep failing, a contractor is barred."""

    cues: ClassVar[tuple[type[Note], ...]] = (notes.TrustLowered, notes.Awarded)
    hears = (notes.TrustLowered, notes.Barred)
    usual_plan = ("lease_ends", "new_award", "result")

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
        followed = FollowedTask.from_award(sim, cue.data.task, holder, before=cue.index)
        story = cls(sim, followed) if followed else None
        if story and can_exchange(sim, holder, cue.agent) and not change.is_repair:
            story.plan.append("bar")
        return story

    def open(self, sim: AuctionRun) -> StoryStop:
        manager = self.subject.manager(sim)
        lease = format_span(manager.contract_net.leases.length)
        absence = sentences.absence(sim, self.contractor, manager.id)
        return StoryStop(
            f"{_describe_loss(sim, self.change, self.contractor, manager.id, self.task)}, and {manager.name} is not "
            f"told. But an award is only a lease, which each progress report renews for {lease}.",
            fitting_brief(f"{absence}. It holds {self.task} under a lease that reports must renew.", f"{absence}."),
        )

    @stage("Watch the lease", "The lease of {name} on {task} did not end")
    def lease_ends(self, sim: AuctionRun) -> StoryStop | None:
        return sentences.failed_award(sim, self.subject) or self._early_ending(sim, "within its lease")

    def _early_ending(self, sim: AuctionRun, when: str) -> StoryStop | None:
        """Return the ending for a task that has ended without a new award. Its holder's result may have come `when`."""
        paid, failure = self.subject.first(notes.Paid), sentences.failed_task(sim, self.subject)
        if failure or paid is None:
            return failure
        result = f"The result of {self.name} for {self.task} arrives {when}"
        text = f"{result}, so {sim.names[paid.agent]} accepts it. No work is repeated."
        return StoryStop(text, f"{result}.", paid, is_ending=True)

    @stage("Wait for the new auction", "No contractor won {task}")
    def new_award(self, sim: AuctionRun) -> StoryStop | None:
        award, record = self.subject.latest(notes.Awarded), self.subject.record(sim)
        if award is None or record is None:
            return self._early_ending(sim, "late, but before a new award") or self._tell_wait(sim)
        if record.state not in ("awarded", "done") or self.subject.is_award_pending(sim):
            return sentences.failed_task(sim, self.subject)
        manager, winner = sim.names[award.agent], sim.names[record.winner]
        has_begun = bool(self.subject.leases[0].renewals) or self.name in sentences.doers(sim, self.task)
        again = f"{manager} auctions {self.task} again"
        return StoryStop(
            f"{again}{', and the work starts over' * has_begun}. {sentences.how_won(sim, record)}",
            f"{again}. {winner} wins{', and starts it over' * has_begun}.",
            award,
        )

    def _tell_wait(self, sim: AuctionRun) -> StoryStop | None:
        """Return an extra stop, once, if a new round has ended without a bid because the contractors are busy."""
        record = self.subject.record(sim)
        if record is None or record.state != "waiting" or record.bids or self.plan.count("new_award") > 1:
            return None
        if not record.refusals or not all(refusal.busy for refusal in record.refusals.values()):
            return None
        self.plan.insert(self.stops, "new_award")
        return StoryStop(
            f"Nobody bid for {self.task}: each contractor that replied was working, or had bid for another task. "
            f"{self.subject.manager(sim).name} repeats the call after a pause, so newer tasks may go first.",
            f"Nobody was free to bid for {self.task}, so it waits for a later round.",
        )

    @stage("Let the winner finish", "No contractor completed {task}")
    def result(self, sim: AuctionRun) -> StoryStop | None:
        subject = self.subject
        paid, delivered = subject.first(notes.Paid), subject.latest(notes.Delivered)
        if (failure := sentences.failed_task(sim, subject)) or paid is None or delivered is None:
            return failure and failure._replace(is_ending="bar" not in self.plan)
        winner = sim.names[paid.data.to]
        done = f"{winner} completes {self.task}"
        delay = format_span(subject.leases[-1].start - subject.leases[0].start)
        cost = f"The successful attempt began {delay} after the lost one."
        if sentences.is_broken(sim, "one-award"):
            broken = "Two contractors have held one task at once."
            return StoryStop(f"{done}. {broken} {cost}", f"{done}. {broken}", delivered, "bad", is_ending=True)
        if unpaid := [name for name in sentences.doers(sim, self.task) if name != winner]:
            cost = f"{unpaid[0]} did the same work unpaid, because its result did not arrive in time."
        text = f"{done}, and is paid {paid.data.amount:.2f}."
        if "bar" in self.plan:
            return StoryStop(f"{text} {cost}", f"{done}, started {delay} late.", delivered)
        backlog = subject.manager(sim).contract_net.count("waiting")
        if backlog >= MIN_BACKLOG:
            queue = f"But {backlog} tasks wait for a contractor."
            return StoryStop(f"{text} {cost} {queue}", f"{done}. {queue}", delivered, "warn")
        brief = f"{done}, started {delay} late. {self.task} never had two holders."
        return StoryStop(f"{text} {sentences.ONE_HOLDER} {cost}", brief, delivered, "good")

    @stage("See if a contractor is barred", "No contractor was barred")
    def bar(self, sim: AuctionRun) -> StoryStop | None:
        barred, failures = self.first(notes.Barred), self.notes(notes.TrustLowered)
        cost = f"{plural(len(failures), 'award')} failed in {format_span(sim.now - self.start)}"
        held = "" if sentences.is_broken(sim, "one-award") else f" {sentences.ONE_HOLDER}"
        if barred is None:
            rule = f"A bar needs a trust below {MIN_TRUST:.0%}, and each result raises the trust again."
            brief = f"{cost}, but no contractor was barred."
            is_due = sim.now - self.start >= screen_time(sim, BAR_WAIT_S)
            return StoryStop(f"{brief} {rule}{held}", brief) if is_due else None
        agent = sim.agents[barred.data.contractor]
        task = next(one.data.task for one in failures if (one.index, one.data.contractor) == (barred.index, agent.id))
        self.adopt(FollowedTask.from_award(sim, task, agent.id, before=barred.index) or self.subject)
        bar = f"{sim.names[barred.agent]} has barred {agent.name} for {format_span(barred.data.lasts)}"
        brief = f"{bar}: its trust fell to {format_trust(barred.data.trust)}, below {MIN_TRUST:.0%}."
        harm = f"{agent.name} is honest, but a manager sees only that awards fail" if agent.mode == "honest" else cost
        return StoryStop(f"{brief} {harm}.{held}", brief, barred, "warn")


class HolderRestart(LostTask):
    """The contractor of a `LostTask` restarts. If that is early, its task has yet to go to another."""

    cues = ()
    usual_plan = ("lease_ends", "new_award", "outcome")

    def __init__(self, sim: AuctionRun, loss: LostTask) -> None:
        super().__init__(sim, loss.subject)
        self.follow(sim)
        self._crash_time = loss.start
        if self.subject.first(notes.TrustLowered):
            self.omit("lease_ends")
        if self.subject.first(notes.Awarded):
            self.omit("new_award")

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        """A contractor that returns without a restart still has its work, so an unfinished `LostTask` continues."""
        loss = change.previous
        if type(loss) is not LostTask or loss.start != loss.change.time or not loss.subject.record(sim):
            return None
        if change.has_restarted(sim, loss.contractor):
            return cls(sim, loss)
        return loss if change.is_repair and not loss.is_over else None

    def open(self, sim: AuctionRun) -> StoryStop:
        forgets = f"{self.name} restarts with no memory of {self.task}"
        if "lease_ends" in self.plan:
            return StoryStop(
                f"{forgets}. It sends no report, so the restart does not save its lease.",
                f"{forgets}, so it cannot renew the lease.",
            )
        text, brief = sentences.trust_effect(sim, self.subject.manager(sim), self.contractor)
        return StoryStop(f"{forgets}. {text}", f"{self.name} restarts. {brief}")

    @stage("Wait for the recovery", "No contractor was paid for {task}")
    def outcome(self, sim: AuctionRun) -> StoryStop | None:
        if (failure := sentences.failed_task(sim, self.subject)) or not sentences.is_settled(sim, self.subject):
            return failure
        if (backlog := sentences.describe_backlog(sim, self.subject.manager(sim), self._crash_time, "crash")) is None:
            return None
        done, paid = len(sentences.doers(sim, self.task)), len(sentences.payees(sim, self.task))
        counts = f"{self.task} was done {sentences.count_times(done)}, and paid {sentences.count_times(paid)}."
        lost, (text, tone) = format_span(self._crash_time - self.subject.leases[0].start), backlog
        return StoryStop(
            f"{text} {counts} {self.name} was paid nothing for the {lost} that it had held the task.",
            f"{counts} The crash wasted {lost} of work.",
            tone=tone if done == paid == 1 else "warn",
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
        loss = _describe_loss(sim, self.change, self.contractor, self.manager, "no unfinished task")
        absence = sentences.absence(sim, self.contractor, self.manager)
        return StoryStop(
            f"{loss}. The manager is not told, and still asks it for bids.",
            fitting_brief(f"{absence} with no unfinished task. The manager is not told.", f"{absence}."),
        )

    @stage("Wait for the next award", "No task was announced and awarded")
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
                    f"{manager} awards {task} to {sim.names[award.data.to]} without a reply from {self.name}. "
                    f"A round with a missing reply lasts until the time for bids is over, so this one took {wait}.",
                    f"{manager} gets no reply from {self.name}, so awarding {task} takes {wait}.",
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
        manager, name, change = cluster.acting_manager(sim, self.market), sim.names[self.contractor], self.change
        text, brief = sentences.trust_effect(sim, manager, self.contractor)
        if change.has_restarted(sim, self.contractor):
            event, whole = f"{name} restarts", f"{name} restarts, and answers calls for bids again"
        elif change.reconnects(self.contractor, manager.id):
            event, whole = change.cause, f"{change.cause}, so the bids of {name} can arrive again"
        else:
            event, whole = change.cause, f"{change.cause}, but no manager is told"
        text = fitting_text(f"{whole}. {text}", f"{whole}. {brief}")
        return StoryStop(text, fitting_brief(f"{event}. {brief}", change.brief))

    def restate(self, sim: AuctionRun) -> StoryStop:
        return self.open(sim)
