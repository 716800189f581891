"""The base of Raft's stories: a subject that the main view marks, and the guarantee."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, violation_stop
from engine.runtime.trace.trace import Noted
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import COMMITTED, leaders_by_term
from scenarios.raft.queries.run import RaftRun

GUARANTEE = "No committed entry was lost"


class RaftStory(Story):
    """Follows a server and, once there is one, an entry."""

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.server = NOBODY
        self.entry = 0
        """The index of the entry that the latest stop is about, or 0."""
        self.entry_label = ""
        self.committed = COMMITTED.value(sim)
        """The highest index that was committed at the start."""

    def mark_entry(self, index: int, label: str) -> None:
        self.entry, self.entry_label = index, label

    def take_leader_commits(self, sim: RaftRun) -> list[Noted[notes.Committed]]:
        """Return the commits by leaders since the last call."""
        leaders = leaders_by_term(sim)
        return [note for note in self.take(notes.Committed) if leaders.get(note.data.term) == (note.agent,)]

    def conclude(self, sim: RaftRun, reason: str, cost: str, brief_cost: str) -> StoryStop:
        """Return the last stop: the guarantee as checked in this run, the clause `reason` for it, and the `cost`."""
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{GUARANTEE}: {reason}. {cost}", f"{GUARANTEE}. {cost}"),
            fitting_brief(f"{GUARANTEE}. {brief_cost}", f"{GUARANTEE}."),
            tone="good",
            is_ending=True,
        )


def server_of(sim: RaftRun, agent: int) -> Server:
    return one_of(Server, sim, agent)


def could_win(sim: RaftRun, server: Server) -> bool:
    """Return whether `server` runs, and can exchange messages with a majority."""
    if not sim.lifecycle.is_up(server.id) or not server.can_campaign:
        return False
    return server.members.is_quorum({member.id for member in cluster.reachable_members(sim, server)})


def count_reachable(sim: RaftRun, server: Server) -> int:
    """Return the number of voters with which `server` can exchange messages, including itself."""
    return sum([member.id in server.members.voters for member in cluster.reachable_members(sim, server)])


def describe_reach(sim: RaftRun, server: Server) -> str:
    """Return the voters on the side of `server`, as in `3 of 5 servers`."""
    return f"{count_reachable(sim, server):,} of {plural(len(server.members.voters), 'server')}"


def count_copies(sim: RaftRun, leader: Server, index: int) -> int:
    """Return the number of voters that `leader` knows to have stored the entry `index`."""
    return sum([leader.match_index.get(voter, 0) >= index for voter in leader.members.voters])


def count_possible_acks(sim: RaftRun, leader: Server, index: int) -> int:
    """Return the number of voters that have acknowledged the entry `index`, or can still do so."""
    reachable = {member.id for member in cluster.reachable_members(sim, leader)}
    return sum([voter in reachable or leader.match_index.get(voter, 0) >= index for voter in leader.members.voters])


def awaits_acks(sim: RaftRun, leader: Server) -> bool:
    """Return whether a voter within reach of `leader` has yet to acknowledge its first uncommitted entry."""
    index = leader.commit_index + 1
    return index <= leader.log.last and count_copies(sim, leader, index) < count_possible_acks(sim, leader, index)


def describe_ack_limit(sim: RaftRun, leader: Server, index: int) -> str:
    """Return why `leader` cannot commit the entry `index`, as in `it needs 3 acks, and can get only 2`."""
    return f"it needs {leader.members.quorum_size:,} acks, and can get only {count_possible_acks(sim, leader, index):,}"


def describe_timeouts(server: Server) -> str:
    return f"{format_span(server.min_election_timeout)} to {format_span(server.max_election_timeout)}"
