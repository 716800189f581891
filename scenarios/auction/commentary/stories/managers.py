"""The stories of a voter that is absent or returns: a market's leader, its standby, or the witness."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import join_with_and
from engine.base.tone import Tone
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.events import SOURCE
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory
from scenarios.auction.commentary.why.status import NO_CONTRACTOR_RULE
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import MAJORITY, VOTERS
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange, is_silent

MAX_NAMED_TASKS = 3


def _with_guarantee(sim: AuctionRun, event: str, cost: str, brief_cost: str, tone: Tone = "good") -> StoryStop:
    """Return the last stop of a story about leadership, with the result of the invariant `one-manager`."""
    is_broken = sentences.is_broken(sim, "one-manager")
    guarantee = "Two managers have led at once." if is_broken else "Two managers never led at once."
    return StoryStop(f"{event} {guarantee} {cost}", f"{guarantee} {brief_cost}", tone="bad" if is_broken else tone)


def _concerns(change: FaultOrRepair, manager: Manager) -> bool:
    """Return whether `change` closes or opens a link between `manager` and another voter."""
    voters = manager.leadership.voters
    return any(change.separates(manager.id, one) or change.reconnects(manager.id, one) for one in voters)


class Outage(Story):
    """A market has no majority, or its leader has no contractor. The status line adds that obstacle to the rule."""

    def __init__(self, sim: AuctionRun, rule: str) -> None:
        super().__init__(sim)
        self._rule = rule

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        for managers in waiting.work_markets(sim):
            is_subject = not waiting.leaders(sim) or any(_concerns(change, one) for one in managers)
            if is_subject and not any(waiting.can_lead(sim, one) for one in managers):
                running = sum(map(sim.lifecycle.is_up, (managers[0].id, *managers[0].leadership.voters)))
                count = f"Only 1 of {VOTERS} voters runs. " * (running == 1)
                return cls(sim, f"{count}A manager awards tasks only under a lease that a majority of voters renews.")
        is_isolated = any(waiting.contractor_isolation(sim, leader) for leader in waiting.leaders(sim))
        return cls(sim, NO_CONTRACTOR_RULE) if is_isolated else None

    def open(self, sim: AuctionRun) -> StoryStop:
        return StoryStop(fitting_text(f"{self.change.cause}. {self._rule}", self._rule), self.change.brief, tone="warn")

    def lasts(self, sim: AuctionRun) -> bool:
        return True


class Failover(TaskStory):
    """A market has a majority but no leader that can renew its lease. It follows the next leader's first award."""

    cues = (notes.TookOver,)
    hears = (notes.TookOver, notes.Awarded)

    def __init__(self, sim: AuctionRun, old: Manager) -> None:
        super().__init__(sim)
        self.market = old.market
        self.voter = old.id
        self.old = old.name
        self.leader = ""
        self._first_award_time = 0
        if not (old.is_leader and sim.lifecycle.is_up(old.id)):
            self.omit("lease_ends")

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        for managers in waiting.work_markets(sim):
            if not waiting.renewing_manager(sim, managers) and any(waiting.has_majority(sim, one) for one in managers):
                if any(_concerns(change, one) for one in managers):
                    return cls(sim, cluster.acting_manager(sim, managers[0].market))
                if isinstance(change.previous, cls) and not change.previous.is_over:
                    return change.previous
        return None

    @classmethod
    def at_cue(cls, sim: AuctionRun, change: FaultOrRepair, cue: Noted[notes.TookOver]) -> Story | None:
        partner = one_of(Manager, sim, cue.agent).leadership.partner
        return cls(sim, one_of(Manager, sim, partner)) if waiting.work_markets(sim) else None

    def open(self, sim: AuctionRun) -> StoryStop:
        old, change = one_of(Manager, sim, self.voter), self.change
        tasks = "tasks" if sim.params.managers == 1 else "its tasks"
        if old.leadership.acting and sim.lifecycle.is_up(old.id):
            brief = f"Without an ack from a voter, {old.name} cannot renew its leadership lease."
            return StoryStop(fitting_text(f"{change.cause}. {brief}", brief), brief)
        if old.leadership.acting and not change.is_repair:
            stops = f"The manager {sentences.absence(sim, old.id, old.leadership.partner)}"
            return StoryStop(
                f"{stops}, and its heartbeats stop. Nobody awards {tasks} or renews leases until its standby wins an "
                "election.",
                fitting_brief(f"{stops}. Its heartbeats stop, and nobody awards {tasks}.", f"{stops}."),
            )
        wait = f"Nobody awards {tasks} until a standby wins an election."
        has_restarted = any(change.has_restarted(sim, one) for one in (old.id, old.leadership.partner))
        rule = "A manager always restarts as a standby. " * has_restarted
        return StoryStop(fitting_text(f"{change.cause}, and no manager leads. {rule}{wait}", wait), wait)

    @stage("Let its lease expire", "The leadership lease of {old} did not expire")
    def lease_ends(self, sim: AuctionRun) -> StoryStop | None:
        old = one_of(Manager, sim, self.voter)
        if self._takeover():
            return self.pass_on(sim)
        if old.is_leader:
            return None
        lease, brief = old.leadership.granted_lease, f"The lease of {old.name} expires, so it may not award tasks."
        if all(is_silent(sim, old.id, voter) for voter in old.leadership.voters):
            lapse = f"{old.name} still runs, but that time is over, so it may not award tasks."
            return StoryStop(f"{lease.describe()} {lapse}", brief)
        return StoryStop(f"{brief} {lease.describe_renew_deadline()}", brief)

    @stage("Wait for the election", "No standby won an election")
    def vote(self, sim: AuctionRun) -> StoryStop | None:
        takeover = self._takeover()
        grant = sim.trace.raw_event(takeover.index) if takeover else None
        if takeover is None or grant is None:
            return None
        self.leader, voter = sim.names[takeover.agent], cluster.voter(sim, grant[SOURCE])
        lease = format_span(voter.voter.leadership_lease(voter.ctx).silence_before_vote)
        return StoryStop(
            f"{self.leader} hears no heartbeat, and asks for votes. The {sentences.role_of(sim, voter.id)} "
            f"{voter.name} has heard none for at least {lease}, so it votes yes. With that vote and its own, "
            f"{MAJORITY} of {VOTERS}, {self.leader} takes over.",
            f"No heartbeat for over {lease}: {self.leader} takes over, with its own vote and {voter.name}'s.",
            takeover,
        )

    @stage("See why it waits", "{leader} did not start to lead")
    def old_leases(self, sim: AuctionRun) -> StoryStop:
        manager = cluster.acting_manager(sim, self.market)
        held, wait = (
            [one.task.id for one in waiting.held_back_tasks(manager)],
            format_span(manager.handover.takeover_delay),
        )
        if not held:
            return StoryStop(
                f"An award that {manager.name} has not heard of could last another {wait}, so it would hold back "
                "older tasks. But none is waiting.",
                f"Old leases can last {wait}, but {manager.name} has no older task to hold back.",
            )
        tasks = join_with_and(held) if len(held) <= MAX_NAMED_TASKS else f"the {len(held)} waiting tasks"
        return StoryStop(
            f"{manager.name} cannot know whether an earlier leader awarded {tasks}. So it holds "
            f"{'them' if len(held) > 1 else 'it'} back for {wait}, until any old lease has expired.",
            f"{manager.name} holds back older tasks for {wait}, until any old lease expires.",
        )

    @stage("Wait for its first award", "{leader} awarded no task")
    def first_award(self, sim: AuctionRun) -> StoryStop | None:
        award, takeover = self._first_award(), self._takeover()
        if award is None or takeover is None:
            is_isolated = waiting.contractor_isolation(sim, cluster.acting_manager(sim, self.market))
            brief = f"{self.leader} leads, but gets no bid."
            return StoryStop(f"{brief} {NO_CONTRACTOR_RULE}", brief, is_ending=True) if is_isolated else None
        record = one_of(Manager, sim, award.agent).tasks[award.data.task]
        task, self.leader = record.task.id, sim.names[award.agent]
        if self.task != task:
            self.adopt(FollowedTask(sim, award))
        if self.subject.is_award_pending(sim):
            return None
        winner = sim.names[award.data.to]
        self._first_award_time = award.time
        if record.task.released < takeover.time:
            return StoryStop(f"{task} is the first task that {self.leader} awards. It goes to {winner}.", note=award)
        return StoryStop(
            f"{task} is new, so no earlier leader can have awarded it. {self.leader} need not hold it back, and "
            f"awards it to {winner}.",
            f"{task} is new, so {self.leader} need not hold it back. {winner} wins it.",
            award,
        )

    @stage("Wait for the recovery", "The old leases did not expire")
    def outcome(self, sim: AuctionRun) -> StoryStop | None:
        manager = cluster.acting_manager(sim, self.market)
        if manager.ctx.steady < manager.handover.old_leases_expiry:
            return None
        noun = "restart" if any(self.change.has_restarted(sim, one) for one in self.change.agents) else self.change.noun
        since = noun if self.start == self.change.time else "takeover"
        if (backlog := sentences.describe_backlog(sim, manager, self.start, since)) is None:
            return None
        cost, (text, tone) = f"The first award took {format_span(self._first_award_time - self.start)}.", backlog
        return _with_guarantee(sim, f"The old leases have expired. {text}", cost, cost, tone)

    def _takeover(self) -> Noted[notes.TookOver] | None:
        """Return the latest takeover. Under heavy loss, a new leader can lose its place before it awards a task."""
        return next((note for note in reversed(self.notes(notes.TookOver)) if note.data.market == self.market), None)

    def _first_award(self) -> Noted[notes.Awarded] | None:
        won = self._takeover()
        if won is None:
            return None
        return self.first(notes.Awarded, lambda note: note.agent == won.agent and note.index > won.index)


class VoterLoss(TaskStory):
    """The `leader` loses its standby or the witness, and still has a majority."""

    hears = (notes.Delivered, notes.Paid)

    def __init__(self, sim: AuctionRun, leader: Manager, voter: int) -> None:
        super().__init__(sim)
        self.leader = leader.id
        self.voter = voter
        if voter != leader.leadership.partner:
            self.omit("payment")

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        lost = [
            (one, voter)
            for one in waiting.leaders(sim)
            for voter in one.leadership.voters
            if change.separates(one.id, voter)
        ]
        return next((cls(sim, leader, voter) for leader, voter in lost if len(leader.leadership.voters) > 1), None)

    def open(self, sim: AuctionRun) -> StoryStop:
        leader = one_of(Manager, sim, self.leader)
        other = next(sim.names[voter] for voter in leader.leadership.voters if voter != self.voter)
        loss = f"The {sentences.role_of(sim, self.voter)} {sentences.absence(sim, self.voter, leader.id)}."
        if can_exchange(sim, *leader.leadership.voters):
            outlook = f"{other} hears {leader.name}, so it supports no takeover."
        else:
            outlook = f"If {leader.name} fails too, no manager can take over."
        text = (
            f"{loss} {leader.name} and {other} are still {MAJORITY} of the {VOTERS} voters, "
            f"so the acks of {other} renew the leadership lease."
        )
        votes = f"{leader.name} still has {MAJORITY} of {VOTERS} votes, with {other}."
        return StoryStop(fitting_text(f"{text} {outlook}", text), fitting_brief(f"{loss} {votes}", votes))

    @stage("Wait for a payment", "The manager paid for no task")
    def payment(self, sim: AuctionRun) -> StoryStop | None:
        paid = self.first(notes.Paid, lambda note: note.agent == self.leader and note.data.alone)
        if paid is None:
            return None
        leader, task, standby = one_of(Manager, sim, self.leader), paid.data.task, sim.names[self.voter]
        result = self.first(notes.Delivered, lambda note: note.data.task == task)
        silence = format_span(leader.leadership.partner_timeout(leader.ctx))
        since, cause = (result.time, "the work ended") if result else (self.start, f"the {self.change.noun}")
        if followed := FollowedTask.from_award(sim, task, paid.data.to):
            self.adopt(followed)
        return StoryStop(
            f"{leader.name} pays only once its standby has a copy of the result, or has been silent for {silence}. "
            f"So it now pays for {task} without {standby}, {format_span(paid.time - since)} after {cause}.",
            f"{standby} has been silent for {silence}, so {leader.name} pays for {task} without its copy.",
            paid,
        )


class VoterReturn(Story):
    """The `leader` can exchange messages with the other manager or the witness again."""

    def __init__(self, sim: AuctionRun, leader: Manager, voter: int) -> None:
        super().__init__(sim)
        self.market = leader.market
        self.voter = voter
        self.name = sim.names[voter]
        self._uncopied = set(leader.replicator.unreplicated)
        if voter != leader.leadership.partner:
            self.omit("caught_up")

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        for leader in waiting.leaders(sim):
            for voter in leader.leadership.voters:
                is_subject = voter == leader.leadership.partner or set(change.agents) <= {leader.id, voter}
                if is_subject and change.reconnects(leader.id, voter) and can_exchange(sim, leader.id, voter):
                    return cls(sim, leader, voter)
        return None

    def open(self, sim: AuctionRun) -> StoryStop:
        voter, leader = sim.agents[self.voter], cluster.acting_manager(sim, self.market)
        has_restarted, cause = self.change.has_restarted(sim, self.voter), self.change.cause
        if has_restarted and isinstance(voter, Manager):
            return StoryStop(
                f"{self.name} restarts. A manager always restarts as a standby, because its partner may have taken "
                "over.",
                f"{self.name} restarts as a standby, because its partner may lead.",
            )
        if has_restarted:
            brief = f"The witness {self.name} restarts, and acks heartbeats again."
            return StoryStop(f"{brief} Its promised term was on disk, so it cannot vote twice in one term.", brief)
        if isinstance(voter, Manager) and voter.leadership.acting:
            old, new = voter.leadership.term, leader.leadership.term
            brief = f"{self.name} still acts as the manager of term {old}, but {leader.name} has won term {new}."
            return StoryStop(f"{cause}. {brief} A manager steps down when it hears of a higher term.", brief)
        brief = f"The {sentences.role_of(sim, self.voter)} {self.name} can ack the heartbeats of {leader.name} again."
        return StoryStop(f"{cause}. {brief} One ack is enough to renew the leadership lease.", brief)

    @stage("Let it catch up", "{name} got no copy of the records")
    def caught_up(self, sim: AuctionRun) -> StoryStop | None:
        standby, leader = one_of(Manager, sim, self.voter), cluster.acting_manager(sim, self.market)
        self._uncopied &= set(leader.replicator.unreplicated)
        is_behind = standby.leadership.stale or self._uncopied or standby.leadership.term < leader.leadership.term
        if is_behind or standby.leadership.acting or not leader.is_leader:
            return None
        time, term = format_span(sim.now - self.start), standby.leadership.term
        return _with_guarantee(
            sim,
            f"{self.name} follows the heartbeats of {leader.name} in term {term}, and copies its records.",
            f"Catching up took {time}.",
            f"{self.name} copied {leader.name}'s records in {time}.",
        )
