"""The normal case of Raft (§5.3), told about the log entry of one request."""

from engine.declarations.normal_case import NormalCase, NormalCaseStory
from engine.declarations.stories import StoryStop, stage
from scenarios.raft.commentary.stories.subject import server_of
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answered, Asked, Client
from scenarios.raft.protocol.rules import QUORUM, spare_servers
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import servers
from scenarios.raft.queries.run import RaftRun

WAITING_PACE = 4.0  # until a leader has the request
MESSAGE_PACE = 0.12  # while a step takes one message
HEARTBEAT_PACE = 0.4  # while the followers wait for the leader's next message


class OneEntry(NormalCaseStory):
    """Follows the next request of the selected client, or else the next write of any."""

    hears = (Asked, notes.Received, Answered)

    def __init__(self, sim: RaftRun, agent: int | None) -> None:
        super().__init__(sim, agent)
        self.pace = WAITING_PACE
        self.leader = self.client = NOBODY
        self.entry = self.term = self.serial = 0

    def entry_label(self, sim: RaftRun) -> str:
        """Return what the leader knows of the entry. It counts its own copy."""
        leader = server_of(sim, self.leader)
        voters = leader.members.voters
        count = sum([leader.match_index.get(voter, 0) >= self.entry for voter in voters])
        state = "committed" if leader.commit_index >= self.entry else f"needs {leader.members.quorum_size:,}"
        return f"{count:,} of {len(voters):,} confirmed, {state}"

    def open(self, sim: RaftRun) -> StoryStop:
        count = len(servers(sim))
        return StoryStop(
            f"{count:,} servers copy a log of requests. A {QUORUM} elects one leader per term (a numbered period), "
            "so that only it chooses the order.",
            f"{count:,} servers elect one leader, so that their logs agree.",
        )

    def _is_wanted(self, sim: RaftRun, client: int, call: str) -> bool:
        if self.agent is not None:
            return client == self.agent
        return call != "read" or not sim.params.write_share

    @stage("Wait for a request", "No leader appended a new request to its log")
    def appended(self, sim: RaftRun) -> StoryStop | None:
        asked = {(one.agent, one.data.serial) for one in self.notes(Asked)}
        for note in self.take(notes.Received):
            for command in note.data.commands:
                if (command.client, command.serial) in asked and self._is_wanted(sim, command.client, command.call):
                    self.leader, self.entry, self.term = note.agent, note.data.entry, note.data.term
                    self.client, self.serial, self.pace = command.client, command.serial, MESSAGE_PACE
                    client, leader = sim.names[self.client], sim.names[self.leader]
                    return StoryStop(
                        f"Leader {leader} logged {client}'s request as entry {self.entry:,}, and sent it to the "
                        "others, its followers, because one copy could be lost in a crash.",
                        f"{leader} logged {client}'s request as entry {self.entry:,}, and sent copies.",
                        note,
                    )
        return None

    def _has_entry(self, server: Server) -> bool:
        log = server.log
        return self.entry <= log.start or (self.entry <= log.last and log.term_at(self.entry) == self.term)

    @stage("See a follower store it", "No follower stored entry {entry}")
    def stored(self, sim: RaftRun) -> StoryStop | None:
        follower = next((one for one in servers(sim) if one.id != self.leader and self._has_entry(one)), None)
        if follower is None:
            return None
        return StoryStop(
            f"{follower.name} stored entry {self.entry:,} and sent a confirmation. It first checked that its log "
            "matches the leader's up to there, so the logs stay identical.",
            f"{follower.name} stored entry {self.entry:,}, as its log matched the leader's.",
        )

    @stage("See the commit", "The leader did not commit entry {entry}")
    def committed(self, sim: RaftRun) -> StoryStop | None:
        leader = server_of(sim, self.leader)
        if leader.term != self.term or leader.commit_index < self.entry:
            return None
        quorum = f"a {QUORUM} ({leader.members.quorum_size:,} of {len(leader.members.voters):,})"
        return StoryStop(
            f"{leader.name} committed entry {self.entry:,} once {quorum} confirmed it. They refuse to elect a "
            "server without it, so later leaders have it.",
            f"{leader.name} committed entry {self.entry:,}: {quorum} confirmed it.",
        )

    @stage("See the answer", "The client got no answer")
    def answered(self, sim: RaftRun) -> StoryStop | None:
        answers = [one for one in self.take(Answered) if (one.agent, one.data.serial) == (self.client, self.serial)]
        if not answers:
            return None
        self.pace = HEARTBEAT_PACE
        leader, client = server_of(sim, self.leader), sim.names[self.client]
        voters = len(leader.members.voters)
        return StoryStop(
            f"Committed means permanent: the entry survives even if {spare_servers(voters):,} of the {voters:,} "
            f"servers crash. Only then did {leader.name} execute the request and answer {client}.",
            f"{leader.name} answered {client}, because a committed entry is permanent.",
            answers[0],
        )

    @stage("See the followers commit", "Some followers did not learn of the commit")
    def applied(self, sim: RaftRun) -> StoryStop | None:
        if any(one.commit_index < self.entry for one in servers(sim)):
            return None
        return StoryStop(
            f"A later message from {sim.names[self.leader]} reported the commit, so the followers executed entry "
            f"{self.entry:,} too. Executing in log order gives all servers the same data.",
            f"All executed entry {self.entry:,} in log order, so their data agree.",
            tone="good",
        )


def _problem(sim: RaftRun) -> tuple[str, ...]:
    count = len(servers(sim))
    spare = spare_servers(count)
    crash = f"even if {spare:,} {'crashes' if spare == 1 else 'crash'}"
    return (
        f"The problem: {count:,} servers must keep the same log of their clients' requests, {crash}.",
        f"{count:,} servers must keep the same log, {crash}.",
    )


def _has_replicated_requests(sim: RaftRun) -> bool:
    params = sim.params
    has_entries = params.rate and (params.write_share or params.reads == "log")
    return bool(has_entries) and spare_servers(len(servers(sim))) > 0


NORMAL_CASE = NormalCase(
    _problem,
    OneEntry,
    follows=lambda sim, agent: isinstance(sim.agents[agent], Client),
    applies_to=_has_replicated_requests,
)
