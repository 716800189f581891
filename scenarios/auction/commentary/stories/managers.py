"""The stories of a voter that crashes or restarts: a market's leader, its standby, or the witness."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import format_span
from engine.base.plural import join_with_and
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stage, Story, StoryStop, stage
from engine.runtime.events import SOURCE
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import MAJORITY, VOTERS
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun

MAX_NAMED_TASKS = 3


def _with_guarantee(sim: AuctionRun, event: str, cost: str, brief_cost: str) -> StoryStop:
    """Return the last stop of a story about leadership, with the result of the invariant `one-manager`."""
    is_broken = sentences.is_broken(sim, "one-manager")
    guarantee = "Two managers have led at once." if is_broken else "Two managers never led at once."
    return StoryStop(f"{event} {guarantee} {cost}", f"{guarantee} {brief_cost}", tone="bad" if is_broken else "good")


def _describe_role(sim: AuctionRun, voter: int) -> str:
    """Return the role and the name of a voter that does not lead."""
    return f"The {'standby' if isinstance(sim.agents[voter], Manager) else 'witness'} {sim.names[voter]}"


def _uncopied_trust(sim: AuctionRun, voter: int) -> tuple[int, float] | None:
    """Return a contractor that a crashed leader trusted less than its standby does, with that trust, or None."""
    leader = sim.agents[voter]
    if not isinstance(leader, Manager) or not leader.leadership.acting or sim.lifecycle.is_up(voter):
        return None
    standby = one_of(Manager, sim, leader.leadership.partner)
    lower = [
        (one, trust) for one, trust in leader.reputation.trust.items() if trust < standby.reputation.trust.get(one, 1.0)
    ]
    return min(lower, key=lambda pair: pair[1], default=None)


class Failover(TaskStory):
    """A market has no leader but a majority, after the crash or the restart of `voter`. It follows the first award."""

    hears = (notes.TookOver, notes.Awarded)

    def __init__(self, sim: AuctionRun, market: int, voter: int) -> None:
        super().__init__(sim)
        self.market = market
        self.voter = voter
        self.leader = ""
        self._uncopied_trust = _uncopied_trust(sim, voter)

    def stages(self) -> Sequence[Stage]:
        trust = [self.trust] if self._uncopied_trust else []
        return [self.vote, *trust, self.old_leases, self.first_award, self.outcome]

    def open(self, sim: AuctionRun) -> StoryStop:
        name = sim.names[self.voter]
        if sim.lifecycle.is_up(self.voter):
            return StoryStop(
                f"{name} restarts, and no manager leads. A manager always restarts as a standby, so only an election "
                "can give the market a leader.",
                f"{name} restarts. Nobody awards tasks until a standby wins an election.",
            )
        agent = sim.agents[self.voter]
        if not (isinstance(agent, Manager) and agent.leadership.acting):
            brief = f"{name} crashes before any manager leads. The others can still vote."
            return StoryStop(f"{brief} Nobody awards tasks until a standby wins an election.", brief)
        return StoryStop(
            f"The manager {name} crashes, and its heartbeats stop. Nobody awards tasks or renews leases until "
            "its standby wins an election.",
            f"The manager {name} crashes. Its heartbeats stop, and nobody awards tasks.",
        )

    @stage("Wait for the election", "No standby won an election")
    def vote(self, sim: AuctionRun) -> StoryStop | None:
        takeover = self._takeover()
        grant = sim.trace.raw_event(takeover.index) if takeover else None
        if takeover is None or grant is None:
            return None
        self.leader, voter = sim.names[takeover.agent], cluster.voter(sim, grant[SOURCE])
        self._uncopied_trust = _uncopied_trust(sim, self.voter)  # a copy may have been in flight at the crash
        lease = format_span(voter.voter.leadership_lease(voter.ctx).silence_before_vote)
        return StoryStop(
            f"{self.leader} hears no heartbeat, and asks for votes. {_describe_role(sim, voter.id)} has heard none for "
            f"{lease}, so it votes yes. With that vote and its own, {MAJORITY} of {VOTERS}, "
            f"{self.leader} takes over.",
            f"No heartbeat for {lease}: {self.leader} takes over, with its own vote and {voter.name}'s.",
            takeover,
        )

    @stage("See what it inherits", "{leader} did not start to lead")
    def trust(self, sim: AuctionRun) -> StoryStop:
        assert self._uncopied_trust is not None
        contractor, before = self._uncopied_trust
        present = format_trust(cluster.next_trust(cluster.acting_manager(sim, self.market), contractor))
        change = f"{sim.names[self.voter]}'s trust in {sim.names[contractor]} was {format_trust(before)}"
        return StoryStop(
            f"{change}. As the standby, {self.leader} had no copy of that trust, so it starts at {present}.",
            f"{change}. {self.leader} has no copy, and starts at {present}.",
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
            return None
        record = one_of(Manager, sim, award.agent).tasks[award.data.task]
        task = record.task.id
        if self.followed is None and record.state == "awarded":
            self.adopt(FollowedTask(sim, record))
        if self.followed and self.followed.is_award_pending(sim):
            return None
        winner = sim.names[award.data.to]
        if record.task.released < takeover.time:
            return StoryStop(f"{task} is the first task that {self.leader} awards. It goes to {winner}.", note=award)
        return StoryStop(
            f"{task} is new, so no earlier leader can have awarded it. {self.leader} need not hold it back, and "
            f"awards it to {winner}.",
            f"{task} is new, so {self.leader} need not hold it back. {winner} wins it.",
            award,
        )

    @stage("Let old leases expire", "The old leases did not expire")
    def outcome(self, sim: AuctionRun) -> StoryStop | None:
        manager, award = cluster.acting_manager(sim, self.market), self._first_award()
        if award is None or manager.ctx.steady < manager.handover.old_leases_expiry:
            return None
        gap, cause = format_span(award.time - self.start), "restart" if sim.lifecycle.is_up(self.voter) else "crash"
        return _with_guarantee(
            sim,
            f"The old leases have expired, so {manager.name} may auction any task.",
            f"The first award came {gap} after the {cause}.",
            f"First award {gap} after the {cause}.",
        )

    def _takeover(self) -> Noted[notes.TookOver] | None:
        return self.first(notes.TookOver, lambda note: note.data.market == self.market)

    def _first_award(self) -> Noted[notes.Awarded] | None:
        won = self._takeover()
        if won is None:
            return None
        return self.first(notes.Awarded, lambda note: note.agent == won.agent and note.index > won.index)


class VoterCrash(Story):
    """The standby or the witness crashes, and the `leader` still has a majority."""

    hears = (notes.Delivered, notes.Paid)

    def __init__(self, sim: AuctionRun, leader: Manager, voter: int) -> None:
        super().__init__(sim)
        self.leader = leader.id
        self.voter = voter
        self._is_standby = voter == leader.leadership.partner

    def stages(self) -> Sequence[Stage]:
        return [self.payment] if self._is_standby else []

    def open(self, sim: AuctionRun) -> StoryStop:
        leader = one_of(Manager, sim, self.leader)
        other = next(sim.names[voter] for voter in leader.leadership.voters if voter != self.voter)
        crash = f"{_describe_role(sim, self.voter)} crashes."
        return StoryStop(
            f"{crash} {leader.name} and {other} are still {MAJORITY} of the {VOTERS} voters, "
            f"so the acks of {other} renew the "
            f"leadership lease. If {leader.name} fails too, no manager can take over.",
            f"{crash} {leader.name} still has {MAJORITY} of {VOTERS} votes, with {other}.",
        )

    @stage("Wait for a payment", "The manager paid for no task")
    def payment(self, sim: AuctionRun) -> StoryStop | None:
        paid = self.first(notes.Paid, lambda note: note.agent == self.leader and note.data.alone)
        if paid is None:
            return None
        leader, task, standby = one_of(Manager, sim, self.leader), paid.data.task, sim.names[self.voter]
        result = self.first(notes.Delivered, lambda note: note.data.task == task)
        silence = format_span(leader.leadership.partner_timeout(leader.ctx))
        since, cause = (result.time, "the work ended") if result else (self.start, "the crash")
        return StoryStop(
            f"{leader.name} pays only once its standby has a copy of the result, or has been silent for {silence}. "
            f"So it now pays for {task} without {standby}, {format_span(paid.time - since)} after {cause}.",
            f"{standby} has been silent for {silence}, so {leader.name} pays for {task} without its copy.",
            paid,
        )


class VoterRestart(Story):
    """A manager or the witness restarts while `leader` is the acting manager."""

    def __init__(self, sim: AuctionRun, leader: Manager, voter: int) -> None:
        super().__init__(sim)
        self.market = leader.market
        self.voter = voter
        self.name = sim.names[voter]
        self._is_manager = voter == leader.leadership.partner

    def stages(self) -> Sequence[Stage]:
        return [self.caught_up] if self._is_manager else []

    def open(self, sim: AuctionRun) -> StoryStop:
        if not self._is_manager:
            brief = f"The witness {self.name} restarts, and acks heartbeats again."
            return StoryStop(f"{brief} Its promised term was on disk, so it cannot vote twice in one term.", brief)
        return StoryStop(
            f"{self.name} restarts. A manager always restarts as a standby, because its partner may have taken over.",
            f"{self.name} restarts as a standby, because its partner may lead.",
        )

    @stage("Let it catch up", "{name} got no copy of the records")
    def caught_up(self, sim: AuctionRun) -> StoryStop | None:
        standby, leader = one_of(Manager, sim, self.voter), cluster.acting_manager(sim, self.market)
        if standby.leadership.stale or standby.leadership.acting:
            return None
        time, term = format_span(sim.now - self.start), standby.leadership.term
        return _with_guarantee(
            sim,
            f"{self.name} follows the heartbeats of {leader.name} in term {term}, and copies its records.",
            f"Catching up took {time}.",
            f"{self.name} copied {leader.name}'s records in {time}.",
        )


class NoMajority(Story):
    """Too few voters of a market run to elect a leader, or to renew its lease."""

    def __init__(self, sim: AuctionRun, running: int, voters: int) -> None:
        super().__init__(sim)
        self._count = f"Only {running} of {voters} voters runs" if running else f"None of the {voters} voters runs"

    def open(self, sim: AuctionRun) -> StoryStop:
        rule = f"{self._count}. A leader needs {MAJORITY} votes"
        return StoryStop(
            f"{rule} to win or renew its lease, and no task is awarded without that lease.",
            f"{rule} to award tasks.",
            tone="warn",
        )

    def lasts(self, sim: AuctionRun) -> bool:
        return True
