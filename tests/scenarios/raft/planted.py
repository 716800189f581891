"""Common bugs in Raft implementations."""

from typing import Any

from msgspec.structs import replace

from engine.protocols.log import Entry
from engine.protocols.store import Command, Outcome
from scenarios.raft.protocol import reads
from scenarios.raft.protocol.client import NOBODY, Answer, Ask
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.messages import Appended, AppendEntries, RequestVote, Vote
from scenarios.raft.protocol.server import Server
from tests.support.planted import Planted, Reproduction


class ForgetsVotes(Server):
    """term and vote are not written to disk"""

    durable = ("log", "snapshot")


class ForgetsItsLog(Server):
    """the log is not written to disk"""

    durable = ("term", "voted_for", "snapshot")


class VotesTwice(Server):
    """a server votes for every candidate in a term"""

    def on_request_vote(self, candidate: int, request: RequestVote) -> None:
        self.voted_for = NOBODY
        super().on_request_vote(candidate, request)


class VotesForAnyLog(Server):
    """a server votes for candidates whose log is out of date"""

    def on_request_vote(self, candidate: int, request: RequestVote) -> None:
        super().on_request_vote(candidate, request.but(last_term=1 << 40))


class WinsWithoutMajority(Server):
    """a candidate wins with one vote less than a majority"""

    def count_votes(self) -> None:
        missing_voter = next((voter for voter in self.members.voters if voter not in self.votes), self.id)
        self.votes.add(missing_voter)
        super().count_votes()
        self.votes.discard(missing_voter)


class SkipsConsistencyCheck(Server):
    """a follower skips the AppendEntries consistency check"""

    def on_append_entries(self, leader: int, message: AppendEntries) -> None:
        has_prev_entry = message.prev_index <= self.log.last
        super().on_append_entries(
            leader, message.but(prev_term=self.log.term_at(message.prev_index)) if has_prev_entry else message
        )

    on_heartbeat = on_append_entries


class KeepsConflictingEntries(Server):
    """a follower never deletes conflicting entries"""

    def merge_entries(self, prev_index: int, entries: tuple[Entry, ...]) -> None:
        new = entries[max(0, self.log.last - prev_index) :]
        super().merge_entries(max(prev_index, self.log.last), new)


class CommitsUnverifiedEntries(Server):
    """a follower advances its commit index before the consistency check"""

    def on_append_entries(self, leader: int, message: AppendEntries) -> None:
        if message.term >= self.term and self.commit_index < min(message.commit, self.log.last):
            self.commit_to(min(message.commit, self.log.last))
        super().on_append_entries(leader, message)

    on_heartbeat = on_append_entries


class CommitsAtOnce(Server):
    """a leader commits an entry once one follower has it"""

    def on_appended(self, peer: int, response: Appended) -> None:
        if self.raft_state == "leader" and response.success and self.commit_index < response.index <= self.log.last:
            self.commit_to(response.index)
        super().on_appended(peer, response)

    on_heard = on_appended


class CountsOldVotes(Server):
    """a candidate counts votes from earlier terms"""

    def on_vote(self, voter: int, vote: Vote) -> None:
        super().on_vote(voter, vote.but(term=self.term))


class SkipsReadIndex(Server):
    """a leader serves reads without confirming its leadership"""

    def on_ask(self, client: int, request: Any) -> None:
        if self.raft_state == "leader" and request.command.call == "read":
            self.last_ack = dict.fromkeys(self.last_ack, self.ctx.steady)
            reads.start_read(self, request.command)
        else:
            super().on_ask(client, request)


class TruncatesOnlyInMemory(Server):
    """deleted entries stay on disk, and those that were not overwritten return after a restart"""

    durable = (*Server.durable, "deleted")
    deleted: tuple[int, tuple[Entry, ...]] = (0, ())  # the first index, and the entries

    def merge_entries(self, prev_index: int, entries: tuple[Entry, ...]) -> None:
        before = self.log.entries_from(prev_index + 1, len(self.log))
        super().merge_entries(prev_index, entries)
        if self.log.last < prev_index + len(before):
            self.deleted = prev_index + 1, before

    def on_restart(self) -> None:
        first, entries = self.deleted
        if self.log.last >= first:
            self.log.append(*entries[self.log.last + 1 - first :])
        self.deleted = 0, ()
        super().on_restart()


class ElectsWithNewVotersOnly(Server):
    """in joint consensus, a candidate needs only a majority of the new voters"""

    def count_votes(self) -> None:
        if self.raft_state == "candidate" and replace(self.members, old=()).is_quorum(self.votes):
            self.become_leader()
        else:
            super().count_votes()


class LearnersConfirmReads(Server):
    """a leader counts the heartbeat responses of learners when it confirms a read"""

    def quorum_ack_time(self) -> int:
        if not self.members.learners or self.members.old:
            return super().quorum_ack_time()
        self.last_ack[self.id] = self.ctx.steady
        times = sorted((self.last_ack.get(peer, 0) for peer in self.members.servers), reverse=True)
        return times[self.members.quorum_size - 1]


class SnapshotsLatestMembers(Server):
    """a snapshot contains the latest configuration, even if it is not committed"""

    def commit_to(self, index: int) -> None:
        previous = self.snapshot
        super().commit_to(index)
        if self.snapshot is not previous:
            self.snapshot = replace(self.snapshot, members=self.members)


class VotesWithEmptyLog(Server):
    """a voter whose entries are all in its snapshot compares candidates with an empty log"""

    def on_request_vote(self, candidate: int, request: RequestVote) -> None:
        if not self.log.entries:
            request = request.but(last_term=self.log.start_term, last_index=self.log.start)
        super().on_request_vote(candidate, request)


class TrustsTransferTarget(Server):
    """a voter does not compare logs with the target of a leadership transfer"""

    def on_request_vote(self, candidate: int, request: RequestVote) -> None:
        if request.transfer:
            request = request.but(last_term=self.log.term_at(self.log.last), last_index=self.log.last)
        super().on_request_vote(candidate, request)


class AnswersByIndex(Server):
    """a former leader confirms a write when its index is applied, even if another entry has replaced it"""

    waiting: tuple[tuple[int, Command], ...] = ()

    def append_entry(self, payload: Command | Membership | None) -> None:
        if isinstance(payload, Command) and payload.call == "write":
            self.waiting = (*self.waiting, (self.log.last + 1, payload))
        super().append_entry(payload)

    def commit_to(self, index: int) -> None:
        for position, command in self.waiting:
            if self.log.start < position <= index and self.log[position].what != command:
                self.ctx.send(command.client, Answer(command.serial, Outcome(None, position)))
        self.waiting = tuple(item for item in self.waiting if item[0] > index)
        super().commit_to(index)


class DeduplicatesOnArrival(Server):
    """retries are detected when they reach the leader, and not when they are applied"""

    def on_ask(self, client: int, request: Ask) -> None:
        command = request.command
        serial, outcome = self.store.sessions.get(client, (0, None))
        pending = self.log.entries_from(max(self.term_start_index, self.log.start + 1), len(self.log))
        if self.raft_state == "leader" and outcome is not None and command.serial <= serial:
            self.ctx.send(client, Answer(serial, outcome))
        elif self.raft_state != "leader" or all(entry.what != command for entry in pending):
            super().on_ask(client, request)

    def commit_to(self, index: int) -> None:
        for position in range(self.last_applied + 1, index + 1):
            command = self.log[position].what
            if isinstance(command, Command):
                self.store.sessions.pop(command.client, None)
            super().commit_to(position)


class LeaseLastsTooLong(Server):
    """a lease lasts for the maximum election timeout instead of the minimum"""

    def on_ask(self, client: int, request: Ask) -> None:
        minimum = self.min_election_timeout
        self.min_election_timeout = self.max_election_timeout
        super().on_ask(client, request)
        self.min_election_timeout = minimum


class RemovedLeaderCountsItself(Server):
    """a leader that is removing itself counts its own log towards the majority"""

    def advance_commit_index(self) -> None:
        super().advance_commit_index()
        if self.raft_state == "leader" and not self.members.has_vote(self.id):
            stored = sorted((self.match_index.get(peer, 0) for peer in (self.id, *self.members.voters)), reverse=True)
            index = stored[self.members.quorum_size - 1]
            if index > self.commit_index and self.log.term_at(index) == self.term:
                self.commit_to(index)


class CountsOldReplies(Server):
    """a leader counts AppendEntries responses from earlier terms"""

    def on_appended(self, peer: int, response: Appended) -> None:
        super().on_appended(peer, replace(response, term=self.term) if response.success else response)


class ConfirmsReadsWithOldReplies(Server):
    """a leader confirms a read with responses to heartbeats that it sent before the read"""

    def on_heard(self, peer: int, response: Appended) -> None:
        super().on_heard(peer, replace(response, sent=self.ctx.steady) if response.success else response)


FAULTY = (
    ForgetsVotes,
    ForgetsItsLog,
    VotesTwice,
    VotesForAnyLog,
    WinsWithoutMajority,
    SkipsConsistencyCheck,
    KeepsConflictingEntries,
    CommitsUnverifiedEntries,
    CommitsAtOnce,
    CountsOldVotes,
    SkipsReadIndex,
    TruncatesOnlyInMemory,
    ElectsWithNewVotersOnly,
    LearnersConfirmReads,
    SnapshotsLatestMembers,
    VotesWithEmptyLog,
    TrustsTransferTarget,
    AnswersByIndex,
    DeduplicatesOnArrival,
    LeaseLastsTooLong,
    RemovedLeaderCountsItself,
    CountsOldReplies,
    ConfirmsReadsWithOldReplies,
)
HARD = (ElectsWithNewVotersOnly, LearnersConfirmReads, TrustsTransferTarget)


def _reproduction(agent: type[Server], invariant: str, script: str, seed: int = 0, **params: Any) -> Reproduction:
    """Describe a run that shows a bug. Its script controls all requests, and begins with the election of s1."""
    params = {"servers": 3, "rate": 0, "latency_model": "constant", "election_timeout": "10s-20s", **params}
    return Reproduction(Planted("raft", agent), invariant, params, seed, f"at 0s campaign s1\n{script}")


REPRODUCTIONS = (
    _reproduction(
        TruncatesOnlyInMemory,
        "commits-are-durable",
        """at 100ms put c-1 k 1
        at 100ms put c-2 k 2
        at 100ms put c-3 k 2
        at 200ms partition s1,c-1,c-2,c-3 | *
        at 200ms put c-1 k 3
        at 200ms put c-2 k 4
        at 200ms put c-3 k 4
        at 300ms campaign s2
        at 400ms heal
        at 500ms partition s3 | *
        at 500ms put c-4 k 5
        at 600ms crash s1
        at 610ms restart s1
        at 700ms campaign s3""",
        clients=4,
    ),
    _reproduction(
        ElectsWithNewVotersOnly,
        "election-safety",
        """at 200ms partition s1,s2 | *
        at 200ms reconfigure s2
        at 300ms campaign s2
        at 300ms campaign s3""",
        servers=5,
        membership="joint",
    ),
    _reproduction(
        LearnersConfirmReads,
        "linearizable",
        """at 100ms put c-1 k 1
        at 200ms partition s2,s3,c-2 | *
        at 200ms add-server
        at 1500ms put c-2 k 2
        at 2500ms get c-1 k""",
        election_timeout="150ms-300ms",
        reads="read-index",
    ),
    _reproduction(
        SnapshotsLatestMembers,
        "replicas-agree",
        """at 100ms put c-1 k 1
        at 200ms put c-1 k 2
        at 225ms partition s1 > *
        at 225ms remove-server s5
        at 300ms campaign s2
        at 400ms heal""",
        servers=5,
        snapshot_every=3,
    ),
    _reproduction(
        VotesWithEmptyLog,
        "leader-completeness",
        """at 100ms partition s3 | *
        at 100ms put c-1 k 1
        at 500ms heal
        at 500ms crash s1
        at 500ms campaign s3""",
        seed=1,
        snapshot_every=1,
    ),
    _reproduction(
        TrustsTransferTarget,
        "leader-completeness",
        """at 100ms put c-1 k 1
        at 200ms transfer s2
        at 200ms freeze s2
        at 600ms put c-1 k 2
        at 700ms thaw s2""",
        election_timeout="150ms-300ms",
    ),
    _reproduction(
        AnswersByIndex,
        "linearizable",
        """at 100ms put c-1 k 1
        at 200ms partition s1,c-1 | *
        at 200ms put c-1 k 2
        at 300ms campaign s2
        at 400ms heal
        at 600ms get c-2 k""",
    ),
    _reproduction(
        DeduplicatesOnArrival,
        "linearizable",
        """at 100ms put c-1 k 1
        at 100ms put c-2 k 1
        at 200ms put c-1 k 2
        at 201ms cas c-2 k 2 3
        at 225ms crash s1
        at 226ms latency 60ms s2 - s3
        at 2s get c-2 k""",
        election_timeout="150ms-300ms",
    ),
    _reproduction(
        LeaseLastsTooLong,
        "responses-are-current",
        """at 100ms put c-1 k 1
        at 210ms partition s1,c-1 | *
        at 490ms get c-1 k""",
        election_timeout="150ms-300ms",
        reads="lease",
        latency=0.002,
    ),
    _reproduction(
        RemovedLeaderCountsItself,
        "commits-are-durable",
        """at 100ms put c-1 k 1
        at 200ms partition s2,s3,s4 > s1
        at 200ms remove-server s1
        at 220ms partition s3,s4 | *
        at 220ms put c-1 k 2
        at 260ms heal
        at 260ms partition s3,s4 | *""",
        servers=4,
    ),
)
