"""The stories of a voter that is absent or returns: a market's leader, its standby, or the witness."""

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.events import SOURCE
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import HEARTBEATS_PER_LEASE, MAJORITY, VOTERS
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange, is_silent

MAJORITY_OF_VOTERS = f"{MAJORITY} of the {VOTERS} voters"


def _tell_isolation(leader: Manager) -> StoryStop:
    """Return the last stop about a `leader` that can exchange messages with no contractor."""
    return StoryStop(
        f"{leader.name} kept leading without any contractor, because a leader needs only the acks of one other voter.",
        f"{leader.name} kept leading, because a leader needs only a voter's acks.",
        tone="warn",
        is_ending=True,
    )


def _concerns(change: FaultOrRepair, manager: Manager) -> bool:
    """Return whether `change` closes or opens a link between `manager` and another voter."""
    voters = manager.leadership.voters
    return any(change.separates(manager.id, one) or change.reconnects(manager.id, one) for one in voters)


class Outage(Story):
    """A market has no majority, or its leader has no contractor."""

    def __init__(self, sim: AuctionRun, stop: StoryStop) -> None:
        super().__init__(sim)
        self._stop = stop

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        for managers in waiting.work_markets(sim):
            is_subject = not waiting.leaders(sim) or any(_concerns(change, one) for one in managers)
            if is_subject and not any(waiting.can_lead(sim, one) for one in managers):
                text = (
                    f"No majority was left. A manager leads only while {MAJORITY_OF_VOTERS} renew its leadership lease."
                )
                return cls(
                    sim, StoryStop(text, "No majority was left, and a manager needs one to award tasks.", tone="warn")
                )
        isolated = next((leader for leader in waiting.leaders(sim) if waiting.contractor_isolation(sim, leader)), None)
        return cls(sim, _tell_isolation(isolated)) if isolated else None

    def open(self, sim: AuctionRun) -> StoryStop:
        return self._stop


class Failover(TaskStory):
    """A market has a majority but no leader that can renew its lease. It follows the next leader's first award."""

    cues = (notes.TookOver,)
    hears = (notes.StoppedRenewing, notes.TookOver, notes.Awarded)
    usual_plan = ("lease_ends", "heartbeats_end", "vote", "old_leases", "first_award", "guarantee")

    def __init__(self, sim: AuctionRun, old: Manager) -> None:
        super().__init__(sim)
        self.market = old.market
        self.voter = old.id
        self.old = old.name
        self.leader = ""
        if not (old.is_leader and sim.is_up(old.id)):
            self.omit("lease_ends")
        if not old.leadership.acting or all(is_silent(sim, old.id, voter) for voter in old.leadership.voters):
            self.omit("heartbeats_end")
        else:  # a story has at most six stops
            self.omit("first_award")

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
        if old.leadership.acting and sim.is_up(old.id):
            return StoryStop(
                f"The manager {old.name} lost contact with both other voters. Only their acks renew its "
                "leadership lease.",
                f"{old.name} was cut off from the voters, and needs one to lead.",
            )
        if old.leadership.acting and not change.is_repair:
            brief = f"The manager {sentences.absence(sim, old.id, old.leadership.partner)}, so its heartbeats stopped."
            return StoryStop(f"{brief} A standby must win an election to award tasks.", brief)
        if any(change.has_restarted(sim, one) for one in (old.id, old.leadership.partner)):
            brief = "No manager led, because each one restarts as a standby."
        else:
            brief = "No manager led, because a standby must first win an election."
        return StoryStop(sentences.extended(brief, before=f"{change.cause}."), brief)

    @stage("Let its lease expire", "The leadership lease of {old} did not expire")
    def lease_ends(self, sim: AuctionRun) -> StoryStop | None:
        old = one_of(Manager, sim, self.voter)
        if self._takeover():
            return self.pass_on(sim)
        if old.is_leader:
            return None
        event, lease = f"{old.name} stopped awarding tasks", format_span(old.leadership.granted_lease.length)
        return StoryStop(
            f"{event}, because its leadership lease ends {lease} after the last acked heartbeat.",
            f"{event}: its leadership lease had expired.",
        )

    @stage("Watch its heartbeats", "{old} did not stop its heartbeats")
    def heartbeats_end(self, sim: AuctionRun) -> StoryStop | None:
        stopped = self.first(notes.StoppedRenewing, lambda note: note.agent == self.voter)
        if stopped is None:
            return self.pass_on(sim) if self._takeover() else None
        return StoryStop(
            f"{self.old} stopped its heartbeats, because {stopped.data.heartbeats} in a row had no ack. Until then, "
            "they prevented an election.",
            f"{self.old} stopped its heartbeats, because no voter answered them.",
            stopped,
        )

    @stage("Wait for the election", "No standby won an election")
    def vote(self, sim: AuctionRun) -> StoryStop | None:
        takeover = self._takeover()
        grant = sim.trace.raw_event(takeover.index) if takeover else None
        if takeover is None or grant is None:
            return None
        self.leader, voter = sim.names[takeover.agent], sim.names[grant[SOURCE]]
        if self._heartbeat_loss(sim):
            self.plan[self.stops :] = ["repetition"]
        event = f"{self.leader} took over"
        silence = format_span(sim.params.leadership_lease.silence_before_vote)
        return StoryStop(
            f"{event}, because it heard no heartbeat for over {silence}, and won {MAJORITY} of {VOTERS} votes: its own "
            f"and {voter}'s.",
            f"{event} with {voter}'s vote, after {silence} without a heartbeat.",
            takeover,
        )

    @stage("See why it can repeat", "The loss ended")
    def repetition(self, sim: AuctionRun) -> StoryStop:
        return violation_stop(sim) or StoryStop(
            f"Takeovers can repeat at {self._heartbeat_loss(sim)} loss, because {HEARTBEATS_PER_LEASE} lost heartbeats "
            "in a row look like a crashed manager.",
            "Takeovers can repeat: lost heartbeats look like a crash.",
            tone="warn",
        )

    @stage("Check the older tasks", "{leader} did not start to lead")
    def old_leases(self, sim: AuctionRun) -> StoryStop | None:
        manager = cluster.acting_manager(sim, self.market)
        held, wait = len(waiting.held_back_tasks(manager)), format_span(manager.handover.takeover_delay)
        if not held:
            return self.pass_on(sim)
        event, them = f"{manager.name} postponed {plural(held, 'task')}", "them" if held > 1 else "it"
        return StoryStop(
            f"{event} by {wait}, because it could not know whether the old leader had awarded {them}.",
            f"{event} that the old leader may have awarded.",
        )

    @stage("Wait for its first award", "{leader} awarded no task")
    def first_award(self, sim: AuctionRun) -> StoryStop | None:
        award, takeover = self._first_award(), self._takeover()
        if award is None or takeover is None:
            leader = cluster.acting_manager(sim, self.market)
            return _tell_isolation(leader) if waiting.contractor_isolation(sim, leader) else None
        task, self.leader = one_of(Manager, sim, award.agent).tasks[award.data.task].task, sim.names[award.agent]
        if self.task != task.id:
            self.adopt(FollowedTask(sim, award))
        if self.subject.is_award_pending(sim):
            return None
        event = f"{self.leader} awarded {task.id} to {sim.names[award.data.to]}"
        if task.released < takeover.time:
            return StoryStop(
                f"{event}, because any earlier lease on that task had expired.",
                f"{event}: any earlier task lease had expired.",
                award,
            )
        return StoryStop(
            f"{event}, because the task was new, so the old leader could not have awarded it.",
            f"{self.leader} awarded {task.id}, because it arrived after the takeover.",
            award,
        )

    @stage("Check the guarantee", "The guarantee was not checked")
    def guarantee(self, sim: AuctionRun) -> StoryStop:
        return violation_stop(sim) or StoryStop(
            "Two managers never led at once, because the election had to wait for the old leadership lease to end.",
            "Leaders never overlapped: the old leader's lease ended first.",
            tone="good",
        )

    def _heartbeat_loss(self, sim: AuctionRun) -> str:
        """Return the loss between the two managers, or "" if there is none or they exchange no messages at all."""
        pair = self.voter, one_of(Manager, sim, self.voter).leadership.partner
        return sentences.loss_between(sim, *pair) if can_exchange(sim, *pair) else ""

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

    hears = (notes.Paid,)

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
        brief = f"{leader.name} kept leading, because it and {other} are {MAJORITY_OF_VOTERS}."
        return StoryStop(sentences.extended(brief, before=loss), brief)

    @stage("Wait for a payment", "The manager paid for no task")
    def payment(self, sim: AuctionRun) -> StoryStop | None:
        paid = self.first(notes.Paid, lambda note: note.agent == self.leader and note.data.alone)
        if paid is None:
            return None
        leader, task, standby = one_of(Manager, sim, self.leader), paid.data.task, sim.names[self.voter]
        silence = format_span(leader.leadership.partner_timeout(leader.ctx))
        if followed := FollowedTask.from_award(sim, task, paid.data.to):
            self.adopt(followed)
        return StoryStop(
            f"{leader.name} paid for {task} before {standby} had a copy, because it waits at most {silence} "
            "for a silent standby.",
            f"{leader.name} paid for {task} without waiting longer for the silent {standby}.",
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
        has_restarted = self.change.has_restarted(sim, self.voter)
        if has_restarted and isinstance(voter, Manager):
            return StoryStop(f"{self.name} restarted as a standby, because its partner might lead.")
        if has_restarted:
            return StoryStop(
                f"The witness {self.name} restarted with its promised term from disk, so it cannot vote twice "
                "in one term.",
                f"{self.name} restarted with its term from disk, so it cannot vote twice.",
            )
        if isinstance(voter, Manager) and voter.leadership.acting:
            old, new = voter.leadership.term, leader.leadership.term
            return StoryStop(
                f"{self.name} came back as the manager of term {old}, but {leader.name} had won term {new}. A higher "
                "term deposes a manager.",
                f"{self.name} came back as leader, but {leader.name} had won a later election.",
            )
        event = f"{self.name} could ack the heartbeats of {leader.name} again"
        return StoryStop(
            f"{event}. One ack is enough to renew the leadership lease.",
            f"{self.name} could answer {leader.name}'s heartbeats again, which keep it leader.",
        )

    @stage("Let it catch up", "{name} got no copy of the records")
    def caught_up(self, sim: AuctionRun) -> StoryStop | None:
        standby, leader = one_of(Manager, sim, self.voter), cluster.acting_manager(sim, self.market)
        self._uncopied &= set(leader.replicator.unreplicated)
        is_behind = standby.leadership.stale or self._uncopied or standby.leadership.term < leader.leadership.term
        if is_behind or standby.leadership.acting or not leader.is_leader:
            return None
        return violation_stop(sim) or StoryStop(
            f"{self.name} followed {leader.name} in term {standby.leadership.term} and copied its records, because a "
            "standby needs them to take over.",
            f"{self.name} copied {leader.name}'s records, because a takeover needs them.",
            tone="good",
        )
