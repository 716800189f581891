"""The stories of a server that the leader loses, and of one that returns."""

from collections.abc import Sequence

from engine.base.plural import plural
from engine.declarations.stories import StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from engine.views.stopped import running
from scenarios.raft.commentary.obstacles import describe_reach
from scenarios.raft.commentary.stories.subject import (
    GUARANTEE,
    STORED_BY_QUORUM,
    RaftStory,
    conclude,
    conclude_with_harm,
    describe_commit,
    server_of,
)
from scenarios.raft.commentary.why.attacks import RESTART_MODES
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import COMMITTED
from scenarios.raft.queries.electorate import count_reachable, running_voters
from scenarios.raft.queries.run import RaftRun


class FollowerLoss(RaftStory):
    """The leader commits without followers that exchange no messages with it."""

    hears = (notes.Committed,)
    usual_plan = ("commit", "outcome")

    def __init__(self, sim: RaftRun, leader: Server, lost: Sequence[Server]) -> None:
        super().__init__(sim)
        self.leader, self.server, self.name = leader.id, lost[0].id, lost[0].name
        self.last = leader.log.last
        self.lost = self.name if len(lost) == 1 else plural(len(lost), "follower")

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
        margin = f"kept {describe_reach(sim, leader)}, and a commit needs only {leader.members.quorum_size:,}"
        text = f"The leader {leader.name} lost {self.lost}, but {margin}."
        return StoryStop(text, f"{leader.name} {margin}.")

    @stage("Wait for a commit", "No new entry was committed")
    def commit(self, sim: RaftRun) -> StoryStop | None:
        commits = [note for note in self.take_leader_commits(sim) if note.agent == self.leader]
        commit = next((note for note in commits if note.data.last > self.last), None)
        if commit is None:
            has_clients = any(sim.network.is_open(client.id, self.leader) for client in running(sim, Client))
            return self.pass_on(sim) if self.has_waited(sim) or (not has_clients and self.has_waited(sim, 1)) else None
        self.mark_entry(commit.data.last, f"committed without {self.name}")
        event, acks = describe_commit(sim, commit)
        text = f"{event} without {self.name}: {acks}. A leader waits only for a {QUORUM}."
        return StoryStop(text, f"{event} without {self.name}: a {QUORUM} is enough.", commit)

    @stage("Check the guarantee", "The leader did not respond")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        leader = server_of(sim, self.leader)
        spare = count_reachable(sim, leader) - leader.members.quorum_size
        reason = (
            f"{STORED_BY_QUORUM}. {leader.name} had {plural(spare, 'server') if spare > 0 else 'no server'} to spare"
        )
        return conclude(sim, reason, f"{GUARANTEE}: {STORED_BY_QUORUM}.")


class Rejoin(RaftStory):
    """A server returns after a restart or a heal. An outdated leader steps down, and the server's log is repaired."""

    hears = (notes.NewTerm, notes.StepsDown, notes.Overwrites, notes.Installed)
    usual_plan = ("step_down", "refusal", "repair", "outcome")

    def __init__(self, sim: RaftRun, leader: Server, returned: Sequence[Server]) -> None:
        super().__init__(sim)
        server = max(returned, key=lambda one: (one.raft_state == "leader", max(one.term, leader.term), -one.log.last))
        self.leader, self.server, self.name = leader.id, server.id, server.name
        self.committed, matched = COMMITTED.value(sim), cluster.last_common_index(server, leader)
        self.missing, self.first_missed = max(0, self.committed - matched), matched + 1
        if self.missing:
            self.mark_entry(self.first_missed, f"{self.name} missed it")
        self.follow(sim)
        if server.raft_state != "leader" and server.term <= leader.term:
            self.omit("step_down")
        if server.term <= leader.term:
            self.omit("refusal")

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
        if not self.notes(notes.Overwrites) and (index := self._first_conflict(sim)):
            self.mark_entry(index, f"{self.name} and {sim.names[self.leader]} disagreed")

    def _first_conflict(self, sim: RaftRun) -> int:
        """Return the first index at which the server and the leader have different entries, or 0."""
        server, leader = server_of(sim, self.server), server_of(sim, self.leader)
        index = cluster.last_common_index(server, leader) + 1
        return index if index <= min(server.log.last, leader.log.last) else 0

    def open(self, sim: RaftRun) -> StoryStop:
        server, leader = server_of(sim, self.server), server_of(sim, self.leader)
        name, entries = self.name, plural(self.missing, "committed entry")
        lacked = f"lacked {entries}" if self.missing else "had every committed entry"
        if self.change.has_restarted(sim, self.server) and server.mode in RESTART_MODES:
            kept = f"in term {server.term:,} and with {plural(len(server.log), 'entry')} in its log"
            brief = f"{name} restarted from a faulty disk ({server.mode})"
            return StoryStop(f"{brief}, {kept}.", f"{brief}.")
        if self.change.has_restarted(sim, self.server):
            text = f"{name} restarted as a follower, with the term and the log from its disk. It {lacked}."
            return StoryStop(text, f"{name} restarted as a follower, with the log from its disk.")
        if server.raft_state == "leader":
            reason = f"it had not heard of term {leader.term:,}"
            text = f"{name} returned as the leader of term {server.term:,}, because {reason}."
            return StoryStop(text, f"{name} returned as a leader: {reason}.")
        if server.term > leader.term:
            event = f"{name} returned in term {server.term:,}"
            text = f"{event}, because each failed election had raised the term on its side."
            return StoryStop(text, f"{event}, because of failed elections.")
        if self.missing:
            text = f"{name} returned, and {lacked}, because a {QUORUM} commits without the absent servers."
            return StoryStop(text, f"{name} returned, and had missed {entries}.")
        event = f"{leader.name} reached {describe_reach(sim, leader)} again"
        text = f"{event}, as the leader of term {leader.term:,}. Its heartbeats reset the election timers."
        return StoryStop(text, f"{event}, with its heartbeats.")

    @stage("Wait for the step-down", "No leader stepped down")
    def step_down(self, sim: RaftRun) -> StoryStop | None:
        is_outdated_leader = self.server != self.leader and server_of(sim, self.server).raft_state == "leader"
        step = self.first(notes.StepsDown, lambda note: note.agent == self.server or not is_outdated_leader)
        if is_outdated_leader and server_of(sim, self.server).mode == "clings-to-power":
            brief = f"{self.name} did not step down, because it ignores higher terms"
            rule = f"{brief} (clings-to-power). Others reject its entries."
            return conclude_with_harm(sim, rule, f"{brief}.")
        if step is None:
            return self.pass_on(sim) if self.has_waited(sim) else None
        if step.agent != self.server:
            return self.tell_step_down(sim, step, "" if sim.params.prevote else "PreVote (prevote=yes) prevents that.")
        index = self._first_conflict(sim)
        return self.tell_step_down(sim, step, f"It had never committed its entry {index:,}." if index else "")

    @stage("Wait for the vote", "No election ended")
    def refusal(self, sim: RaftRun) -> StoryStop | None:
        """Return the stop for a candidate that has lost, because its log is outdated."""
        for candidate in [one for one in running_voters(sim) if one.raft_state == "candidate"]:
            rank = cluster.log_rank(candidate)
            ahead = {one for one in candidate.rejections if cluster.log_rank(server_of(sim, one)) > rank}
            if not candidate.members.is_quorum({*candidate.members.servers} - ahead):
                voters, name = plural(len(ahead), "server"), candidate.name
                return StoryStop(
                    f"{name} lost the election for term {candidate.term:,}: {voters} refused to vote for it, because "
                    "its log was outdated.",
                    f"{voters} refused to elect {name}, because its log was outdated.",
                )
        return self.pass_on(sim) if cluster.current_leader(sim) or self.has_waited(sim) else None

    @stage("Wait for the log's repair", "{name} did not catch up")
    def repair(self, sim: RaftRun) -> StoryStop | None:
        server, leader = server_of(sim, self.server), cluster.current_leader(sim)
        if leader is None or not self._is_repaired(server, leader):
            return self.pass_on(sim) if self.has_waited(sim) else None
        if installed := self.first(notes.Installed, lambda note: note.agent == self.server):
            event, reason = f"{self.name} installed a snapshot", "the leader had compacted"
            text = f"{event} up to entry {installed.data.index:,}, because {reason} the missing entries."
            return StoryStop(text, f"{event}: {reason} its log.", installed)
        if deleted := self._deletion():
            self.mark_entry(deleted.data.first, f"replaced on {self.name}")
            return StoryStop(
                f"{self.name} deleted {plural(deleted.data.count, 'conflicting entry')} from index "
                f"{deleted.data.first:,}, because the log of the leader {leader.name} wins every conflict.",
                f"{self.name} deleted {plural(deleted.data.count, 'entry')}: the leader's log wins a conflict.",
                deleted,
            )
        if not self.missing or leader is server:
            return self.pass_on(sim)
        first, last = self.first_missed, server.log.last
        copied = f"{self.name} copied {f'entries {first:,} to' if first < last else 'entry'} {last:,}"
        return StoryStop(
            f"{copied} from {leader.name}. A leader finds the last common entry, and sends the rest.",
            f"{copied} from the leader {leader.name} to catch up.",
        )

    def _deletion(self) -> Noted[notes.Overwrites] | None:
        return self.first(notes.Overwrites, lambda note: note.agent == self.server)

    def _is_repaired(self, server: Server, leader: Server) -> bool:
        if (server.leader, server.term) != (leader.id, leader.term) or server.commit_index < self.committed:
            return False
        return cluster.last_common_index(server, leader) >= server.log.last

    @stage("Check the guarantee", "{name} did not catch up")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        if self._deletion():
            reason = f"{self.name} deleted only uncommitted ones, which no client saw"
            return conclude(sim, reason, "The deletion was safe: those entries were never committed.")
        reason = "a leader has all of them, and copies them to its followers"
        return conclude(sim, reason, f"{GUARANTEE}: the leader had them all.")
