"""The stories of a server that the leader loses, and of one that returns."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.plural import plural
from engine.declarations.stories import StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.common.silence import describe_absence
from scenarios.raft.commentary.obstacles import describe_reach
from scenarios.raft.commentary.stories.subject import (
    DISRUPTION_RULE,
    GUARANTEE,
    RaftStory,
    count_copies,
    describe_longest_wait,
    describe_span,
    server_of,
)
from scenarios.raft.commentary.why.attacks import RESTART_MODES
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered, Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.run import RaftRun


class FollowerLoss(RaftStory):
    """The leader commits without followers that exchange no messages with it."""

    hears = (notes.Committed,)
    usual_plan = ("commit", "outcome")

    def __init__(self, sim: RaftRun, leader: Server, lost: Sequence[Server]) -> None:
        super().__init__(sim)
        self.leader, self.server, self.name = leader.id, lost[0].id, lost[0].name
        self.last = leader.log.last
        self.cause = describe_absence(sim, [server.id for server in lost], leader.id)

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> FollowerLoss | None:
        leader = cluster.current_leader(sim)
        if leader is None or not cluster.can_commit(sim, leader):
            return None
        followers = [voter for voter in leader.members.voters if voter != leader.id]
        lost = [server_of(sim, voter) for voter in followers if change.separates(leader.id, voter)]
        return cls(sim, leader, lost) if lost else None

    def open(self, sim: RaftRun) -> StoryStop:
        leader = server_of(sim, self.leader)
        reach = describe_reach(sim, leader)
        return StoryStop(
            f"{self.cause}. The leader {leader.name} still has {reach}, including itself, and a commit needs only "
            f"{leader.members.quorum_size:,}.",
            fitting_brief(f"{self.cause}. {reach} are still a {QUORUM}.", f"{reach} are still a {QUORUM}."),
        )

    @stage("Wait for a commit", "No new entry was committed")
    def commit(self, sim: RaftRun) -> StoryStop | None:
        commit = next((note for note in self.take_leader_commits(sim) if note.data.last > self.last), None)
        if commit is None:
            has_clients = any(sim.network.is_open(client.id, self.leader) for client in running(sim, Client))
            has_seen_timeout = sim.now >= self.start + sim.params.request_timeout
            return self.pass_on(sim) if self.has_waited_long(sim) or (has_seen_timeout and not has_clients) else None
        leader, index = server_of(sim, commit.agent), commit.data.last
        self.leader = leader.id
        self.mark_entry(index, f"committed without {self.name}")
        copies = f"{count_copies(sim, leader, index):,} of {len(leader.members.voters):,}"
        brief = f"{leader.name} commits entry {index:,} without {self.name}: {copies} servers acknowledged it."
        return StoryStop(f"{brief} A leader waits for a {QUORUM}, and never for all followers.", brief, commit)

    @stage("Check the outcome", "The leader did not respond")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        leader = server_of(sim, self.leader)
        spare = max(0, len(cluster.supporters(sim, leader) & set(leader.members.voters)) - leader.members.quorum_size)
        margin = f"{plural(spare, 'more server')} may fail." if spare else "One more failure stops all commits."
        return self.conclude(sim, f"a {QUORUM} has stored each", f"The margin is smaller: {margin.lower()}", margin)


class Rejoin(RaftStory):
    """A server returns after a restart or a heal. An outdated leader steps down, and the server's log is repaired."""

    hears = (notes.NewTerm, notes.StepsDown, notes.Overwrites, notes.Installed, Answered)
    usual_plan = ("step_down", "repair", "outcome")

    def __init__(self, sim: RaftRun, leader: Server, returned: Sequence[Server]) -> None:
        super().__init__(sim)
        server = max(returned, key=lambda one: (one.raft_state == "leader", max(one.term, leader.term), -one.log.last))
        self.leader, self.server, self.name = leader.id, server.id, server.name
        self.matched = _last_common_index(server, leader)
        self.missing = max(0, self.committed - self.matched)
        self.repaired_at, self.is_ahead = 0, server.term > leader.term
        if self.missing:
            self.mark_entry(self.matched + 1, f"{self.name} missed it")
        self.follow(sim)
        if server.raft_state != "leader" and not self.is_ahead:
            self.omit("step_down")

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Rejoin | None:
        leader = cluster.current_leader(sim)
        if leader is None or not cluster.can_commit(sim, leader):
            return None
        reachable = cluster.reachable_members(sim, leader)
        back = [one for one in reachable if one is not leader and change.reconnects(leader.id, one.id)]
        return cls(sim, leader, back) if back else None

    def follow(self, sim: RaftRun) -> None:
        """Mark a conflicting entry, which an outdated leader can still accept after the heal."""
        if not self.repaired_at and (index := self._first_conflict(sim)):
            self.mark_entry(index, f"{self.name} and {sim.names[self.leader]} disagree")

    def _first_conflict(self, sim: RaftRun) -> int:
        """Return the first index at which the server and the leader have different entries, or 0."""
        server, leader = server_of(sim, self.server), server_of(sim, self.leader)
        index = _last_common_index(server, leader) + 1
        return index if index <= min(server.log.last, leader.log.last) else 0

    def open(self, sim: RaftRun) -> StoryStop:
        server, leader = server_of(sim, self.server), server_of(sim, self.leader)
        lacks = f"lacks {plural(self.missing, 'committed entry')}" if self.missing else "has every committed entry"
        if self.change.has_restarted(sim, self.server) and server.mode in RESTART_MODES:
            kept = f"in term {server.term:,} and with {plural(len(server.log), 'entry')} in its log"
            brief = f"{self.name} restarts from a faulty disk ({server.mode})"
            return StoryStop(f"{brief}, {kept}. It {lacks}.", f"{brief}.")
        if self.change.has_restarted(sim, self.server):
            return StoryStop(
                f"{self.name} restarts as a follower, with the term and the log from its disk. It {lacks}.",
                f"{self.name} restarts with the log from its disk, and {lacks}.",
            )
        if server.raft_state == "leader":
            return StoryStop(
                f"{self.change.cause}. {self.name} still acts as the leader of term {server.term:,}, but "
                f"{leader.name} leads term {leader.term:,}. {self.name} {lacks}.",
                f"{self.name} still leads term {server.term:,}, but {leader.name} leads term {leader.term:,}.",
            )
        text = f"{self.change.cause}. {self.name} {lacks}."
        brief = fitting_brief(text, f"{self.name} is back, and {lacks}.")
        if server.term > leader.term:
            text += f" Its failed elections have raised its term to {server.term:,}."
        elif not self.missing:
            lead = f"{self._describe_leader(sim)}."
            text = fitting_text(f"{self.change.cause}. {lead} Its heartbeats reset the election timers again.", text)
            brief = fitting_brief(f"{self.change.cause}. {lead}", lead)
        return StoryStop(text, brief)

    def _describe_leader(self, sim: RaftRun) -> str:
        leader = server_of(sim, self.leader)
        return f"{leader.name} still leads term {leader.term:,}, and reaches {describe_reach(sim, leader)}"

    @stage("Wait for the step-down", "No leader stepped down")
    def step_down(self, sim: RaftRun) -> StoryStop | None:
        is_outdated_leader = self.server != self.leader and server_of(sim, self.server).raft_state == "leader"
        step = self.first(notes.StepsDown, lambda note: note.agent == self.server or not is_outdated_leader)
        if is_outdated_leader and server_of(sim, self.server).mode == "clings-to-power":
            brief = f"{self.name} does not step down: it ignores higher terms (clings-to-power)."
            text = f"{brief} {GUARANTEE}, because the other servers reject the entries of its old term."
            return violation_stop(sim) or StoryStop(text, brief, tone="warn", is_ending=True)
        if step is None:
            return self.pass_on(sim) if self.has_waited_long(sim) else None
        name, brief = sim.names[step.agent], self.describe_step_down(sim, step)
        if step.agent != self.server:
            return StoryStop(brief if sim.params.prevote else f"{brief} {DISRUPTION_RULE}", brief, step)
        index = self._first_conflict(sim)
        if not index:
            return StoryStop(brief, note=step)
        term = server_of(sim, self.server).log.term_at(index)
        conflict = f"{name} had accepted its own entry {index:,} in term {term:,}, but could not commit it."
        return StoryStop(f"{brief} {conflict}", brief, step)

    @stage("Wait for the log's repair", "{name} did not catch up")
    def repair(self, sim: RaftRun) -> StoryStop | None:
        server, leader = server_of(sim, self.server), cluster.current_leader(sim)
        if leader is None or not self._is_repaired(server, leader):
            stop = StoryStop(f"{GUARANTEE}. {self.name} has not caught up yet.", tone="warn", is_ending=True)
            return (violation_stop(sim) or stop) if self.has_waited_long(sim) else None
        is_new, self.leader, self.repaired_at = leader.id != self.leader, leader.id, self.repaired_at or sim.now
        copied = f"copies {plural(self.missing, 'missed entry') if self.missing else 'the entries'}"
        if installed := self.first(notes.Installed, lambda note: note.agent == self.server):
            brief = f"{self.name} installs a snapshot up to entry {installed.data.index:,}"
            return StoryStop(f"{brief}, because the leader has compacted what it lacks.", f"{brief}.", installed)
        if deleted := self.first(notes.Overwrites, lambda note: note.agent == self.server):
            self.mark_entry(deleted.data.first, f"replaced on {self.name}")
            conflicts = plural(deleted.data.count, "conflicting entry")
            return StoryStop(
                f"{self.name} deletes {conflicts} from index {deleted.data.first:,}, and {copied} from "
                f"{leader.name}. Where two logs conflict, the leader's wins.",
                f"{self.name} deletes {conflicts}, and {copied} from {leader.name}.",
                deleted,
            )
        if not self.missing:
            return self.pass_on(sim)
        return StoryStop(
            f"{self.name} {copied} from {'the new leader ' if is_new else ''}{leader.name}. The leader finds the last "
            "entry on which their logs agree, and sends the rest.",
            f"{self.name} {copied} from {leader.name}, the leader of term {leader.term:,}.",
        )

    def _is_repaired(self, server: Server, leader: Server) -> bool:
        if (server.leader, server.term) != (leader.id, leader.term) or server.commit_index < self.committed:
            return False
        return _last_common_index(server, leader) >= server.log.last

    @stage("Check the outcome", "{name} did not catch up")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        if self.answers_since(sim, self.repaired_at) is None:
            return None
        reason = f"{self.name} has the same entries as the leader, up to index {self.committed:,}"
        cost = brief = f"{self.name} caught up in {describe_span(self.repaired_at - self.start)}."
        if self.first(notes.Overwrites, lambda note: note.agent == self.server):
            reason = f"what {self.name} deleted had never been committed, so no client had an answer for it"
        elif not self.missing:
            has_deposed = self.is_ahead and self.notes(notes.StepsDown)
            cost = brief = "Its return cost an election." if has_deposed else "No repair was needed."
            if not self.notes(notes.NewTerm) and self.server not in self.change.agents:
                reason = self._describe_leader(sim)
        if late := [note for note in self.notes(Answered) if note.data.waited > sim.params.request_timeout]:
            cost += f" {describe_longest_wait(sim, late)}."
        return self.conclude(sim, reason, cost, brief)


def _last_common_index(server: Server, leader: Server) -> int:
    """Return the last index up to which the logs agree. Compacted entries are committed, so they count as equal."""
    index, compacted = min(server.log.last, leader.log.last), max(server.log.start, leader.log.start)
    while index > compacted and server.log.term_at(index) != leader.log.term_at(index):
        index -= 1
    return index
