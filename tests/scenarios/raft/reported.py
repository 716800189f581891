"""Bugs modelled on public reports against Raft implementations, each with a script that exposes it."""

from typing import Any

from msgspec.structs import replace

from engine.protocols.log import Entry
from engine.protocols.store import Store
from scenarios.raft.protocol import reads, reconfiguration
from scenarios.raft.protocol.client import NOBODY, Ask
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.messages import InstallSnapshot, RequestVote, Vote
from scenarios.raft.protocol.server import Server
from tests.support.planted import Planted, Report, without


class CommitsEarlierTerms(Server):
    """a leader commits entries of earlier terms by counting replicas"""

    def advance_commit_index(self) -> None:
        index = self.members.quorum_value(self.match_index)
        if index > self.commit_index:
            self.commit_to(index)


class ReadsBeforeNoOp(Server):
    """a new leader serves reads before it has committed an entry of its term"""

    def on_ask(self, client: int, request: Ask) -> None:
        term_start_index, self.term_start_index = self.term_start_index, 0
        super().on_ask(client, request)
        self.term_start_index = term_start_index


class KeepsLeaseDuringTransfer(Server):
    """a leader serves lease reads during a leadership transfer"""

    def on_ask(self, client: int, request: Ask) -> None:
        if self.raft_state == "leader" and request.command.call == "read" and self.params.reads == "lease":
            deadline, self.transfer_deadline = self.transfer_deadline, 0
            reads.start_read(self, request.command)
            self.transfer_deadline = deadline
        else:
            super().on_ask(client, request)


class TruncatesWithoutConflict(Server):
    """a delayed AppendEntries deletes the entries that follow it"""

    def merge_entries(self, prev_index: int, entries: tuple[Entry, ...]) -> None:
        self.log.truncate(prev_index + 1)
        super().merge_entries(prev_index, entries)


class ChangesBeforeNoOp(Server):
    """a new leader changes the membership before it has committed an entry of its term"""

    def tick_heartbeat(self) -> None:
        super().tick_heartbeat()
        if self.raft_state == "leader" and 0 < self.commit_index < self.term_start_index:
            term_start_index, self.term_start_index = self.term_start_index, self.commit_index
            reconfiguration.advance_change(self)
            self.term_start_index = term_start_index


class KeepsTruncatedConfiguration(Server):
    """a follower keeps a configuration whose entry it has deleted"""

    def merge_entries(self, prev_index: int, entries: tuple[Entry, ...]) -> None:
        configuration = self.members, self.members_index
        super().merge_entries(prev_index, entries)
        if not any(isinstance(entry.what, Membership) for entry in entries):
            self.members, self.members_index = configuration


class ClearsVoteForLeader(Server):
    """a follower clears its vote when it learns who leads the term"""

    def accept_leader(self, leader: int, sent: int) -> None:
        if self.leader != leader:
            self.voted_for = NOBODY
        super().accept_leader(leader, sent)


class CountsDuplicateVotes(Server):
    """a candidate counts a duplicated vote twice"""

    def on_vote(self, voter: int, vote: Vote) -> None:
        if vote.granted and voter in self.votes:
            voter = next((other for other in self.members.voters if other not in self.votes), voter)
        super().on_vote(voter, vote)


class KeepsMatchIndex(Server):
    """a re-elected leader keeps the match indexes of its earlier term"""

    def become_leader(self) -> None:
        earlier = self.match_index
        super().become_leader()
        self.match_index.update({peer: index for peer, index in earlier.items() if peer in self.next_index})


class InstallsStaleSnapshot(Server):
    """a follower installs a delayed snapshot although its log is longer"""

    def on_install_snapshot(self, leader: int, request: InstallSnapshot) -> None:
        if request.term == self.term:
            self.log.reset(request.snapshot.index, request.snapshot.term)
            self.commit_index = 0
        super().on_install_snapshot(leader, request)


class VotesDuringLease(Server):
    """a follower votes while the leader's lease depends on it"""

    def is_disruptive(self, candidate: int, request: RequestVote) -> bool:
        if candidate in self.members.servers and not request.tentative and not self.params.check_quorum:
            return False
        return super().is_disruptive(candidate, request)


class SnapshotOmitsSessions(Server):
    """client sessions are not restored from a snapshot"""

    def commit_to(self, index: int) -> None:
        super().commit_to(index)
        if self.snapshot.store.sessions:
            self.snapshot = replace(self.snapshot, store=Store(self.snapshot.store.values))


class ForgetsOnlyItsVote(Server):
    """the term is written to disk, but the vote is not"""

    durable = without(Server, "voted_for")


def _report(agent: type[Server], source: str, invariant: str, script: str, seed: int = 0, **params: Any) -> Report:
    """Describe a bug. Its script controls all requests and elections, and begins with the election of s1."""
    params = {"servers": 3, "clients": 2, "rate": 0.0, "election_timeout": "1s-2s", **params}
    script = f"at 0s latency 10ms\nat 10ms campaign s1\n{script}"
    return Report(Planted("raft", agent), f"https://github.com/{source}", invariant, params, seed, script)


REPORTS = (
    _report(
        CommitsEarlierTerms,
        "bakwc/PySyncObj/issues/169",
        "leader-completeness",
        """at 100ms put c-1 x 1
        at 200ms partition s1 | s2,s3
        at 200ms put c-1 x 2
        at 300ms campaign s2
        at 324ms heal
        at 325ms partition s2 | s1,s3
        at 400ms campaign s1
        at 464ms heal
        at 465ms partition s1 | s2,s3
        at 600ms campaign s2""",
        batch=1,
    ),
    _report(
        ReadsBeforeNoOp,
        "etcd-io/etcd/issues/7331",
        "linearizable",
        """at 100ms put c-1 x 1
        at 300ms crash s1
        at 310ms restart s1
        at 320ms campaign s1
        at 341ms partition s1 | s2,s3
        at 342ms heal
        at 345ms get c-1 x""",
        reads="read-index",
    ),
    _report(
        KeepsLeaseDuringTransfer,
        "tikv/tikv/issues/1593",
        "linearizable",
        """at 100ms put c-1 x 1
        at 300ms transfer s2
        at 311ms partition s1 | s2,s3
        at 400ms put c-2 x 2
        at 500ms get c-1 x""",
        reads="lease",
    ),
    _report(
        TruncatesWithoutConflict,
        "zhebrak/raftos/issues/26",
        "leader-completeness",
        """at 100ms put c-1 x 1
        at 200ms get c-2 x
        at 295ms partition s3 | s1,s2
        at 300ms latency 150ms s1 > s2
        at 300ms put c-1 x 2
        at 311ms latency 10ms s1 > s2
        at 311ms put c-2 x 3
        at 362ms crash s1
        at 470ms heal
        at 500ms campaign s2""",
    ),
    _report(
        ChangesBeforeNoOp,
        "atomix/copycat/issues/23",
        "leader-completeness",
        """at 200ms partition s1 | s2,s3,s4
        at 200ms remove-server s4
        at 300ms campaign s2
        at 321ms heal
        at 322ms partition s1,s3 | s2,s4
        at 323ms remove-server s3
        at 500ms campaign s1""",
        servers=4,
    ),
    _report(
        KeepsTruncatedConfiguration,
        "camunda/camunda/issues/57393",
        "leader-completeness",
        """at 200ms partition s1 | s2,s3,s4
        at 200ms remove-server s4
        at 300ms campaign s2
        at 400ms heal
        at 500ms partition s1,s3 | s2,s4
        at 501ms remove-server s3
        at 600ms campaign s1""",
        servers=4,
    ),
    _report(
        ClearsVoteForLeader,
        "camunda/camunda/issues/5356",
        "election-safety",
        """at 10ms partition s1 | s3
        at 10ms latency 90ms s3 > s2
        at 11ms campaign s3
        at 25ms loss 100% s1 > s2
        at 35ms loss 0%""",
    ),
    _report(
        CountsDuplicateVotes,
        "xnnyygn/xraft/issues/27",
        "election-safety",
        """at 11ms partition s1,s2 | s3,s4,s5
        at 11ms duplicate 100%
        at 11ms campaign s3""",
        servers=5,
    ),
    _report(
        KeepsMatchIndex,
        "vesoft-inc/nebula/pull/2316",
        "leader-completeness",
        """at 100ms put c-1 x 1
        at 160ms get c-2 x
        at 250ms partition s1,s2 | s3,s4,s5
        at 250ms put c-1 x 2
        at 250ms put c-2 x 3
        at 300ms campaign s3
        at 400ms heal
        at 401ms partition s2 | *
        at 500ms campaign s1
        at 521ms heal
        at 522ms partition s1,s3 | s2,s4,s5
        at 600ms campaign s4""",
        servers=5,
    ),
    _report(
        InstallsStaleSnapshot,
        "etcd-io/etcd/pull/1837",
        "leader-completeness",
        """at 60ms partition s3 | s1,s2
        at 100ms put c-1 x 1
        at 200ms put c-1 x 2
        at 260ms put c-1 x 3
        at 375ms heal
        at 395ms latency 2300ms s1 > s3
        at 405ms latency 10ms s1 > s3
        at 2500ms partition s2 | s1,s3
        at 2500ms put c-1 x 4
        at 2540ms crash s1
        at 2710ms heal
        at 2750ms campaign s2""",
        snapshot_every=2,
    ),
    _report(
        VotesDuringLease,
        "sofastack/sofa-jraft/issues/25",
        "linearizable",
        """at 100ms put c-1 x 1
        at 200ms partition s1 | s3
        at 705ms partition s1 | s2
        at 800ms put c-2 x 2
        at 900ms get c-1 x""",
        reads="lease",
        election_timeout="500ms-501ms",
    ),
    _report(
        SnapshotOmitsSessions,
        "atomix/atomix/pull/1101",
        "linearizable",
        """at 100ms put c-1 x 1
        at 200ms partition s1 > c-1
        at 200ms put c-1 x 2
        at 300ms get c-2 x
        at 400ms put c-2 x 3
        at 500ms crash s1
        at 510ms restart s1
        at 520ms campaign s1
        at 530ms heal
        at 2500ms get c-2 x""",
        snapshot_every=1,
    ),
    _report(
        ForgetsOnlyItsVote,
        "seaweedfs/raft/pull/9",
        "election-safety",
        """at 11ms partition s1 | s3
        at 25ms crash s2
        at 45ms restart s2
        at 50ms campaign s3""",
    ),
)
