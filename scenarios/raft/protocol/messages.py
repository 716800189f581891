"""The RPCs between Raft servers. The first four are the requests and responses of Figure 2."""

from collections.abc import Iterable
from typing import Any, ClassVar

from msgspec import Struct, field

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.item_roles import ImpliesNote
from engine.declarations.messages import Message
from engine.declarations.notes import Note
from engine.protocols.log import Entry
from engine.protocols.store import Command, Store
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.rules import COUNTED_ENTRY, LOG_AT_LEAST, QUORUM

LEADER_TERM = Field("term", "the leader's term")
SENT = Field(
    "sentAt", "the leader's clock when it sent the request; the reply echoes it", "sent", "time", summary=False
)


def commands_in(entries: Iterable[Entry]) -> tuple[Command, ...]:
    """Return the clients' commands in `entries`."""
    return tuple([entry.what for entry in entries if isinstance(entry.what, Command)])


class RequestVote(Message):
    """A candidate's request for a vote."""

    term: int
    last_index: int
    last_term: int
    tentative: bool = False  # a pre-vote request
    transfer: bool = False  # the leader asked for this election, so its followers may vote
    transfer_deadline: int = 0  # from TimeoutNow

    display = MessageDisplay(
        "RequestVote",
        Field("term", "the candidate's term; for a pre-vote, its next term"),
        Field("preVote", "only asks whether the receiver would vote", "tentative", optional=True),
        Field("lastLogIndex", "the index of the candidate's last log entry", "last_index"),
        Field("lastLogTerm", "the term of the candidate's last log entry", "last_term"),
        Field("leadershipTransfer", "the leader requested this election", "transfer", optional=True),
        Field(
            "transferDeadline",
            "the leader's clock when it aborts the transfer",
            "transfer_deadline",
            "time",
            when=lambda message: message.transfer,
            summary=False,
        ),
        rule="Reply false if term < currentTerm. Grant the vote if votedFor is empty or this candidate, and the "
        f"candidate's log is {LOG_AT_LEAST} the receiver's (§5.2, §5.4.1). A pre-vote changes no "
        "state. A server with an active leader refuses pre-votes and non-members, and with CheckQuorum or "
        "lease reads, any candidate.",
        subject="for term {term}",
    )


class Vote(Message):
    """The response to RequestVote."""

    term: int
    granted: bool
    tentative: bool = False

    display = MessageDisplay(
        "RequestVoteReply",
        Field("term", "the voter's term, or the candidate's if the vote is granted"),
        Field("voteGranted", "whether the candidate received the vote", "granted"),
        Field("preVote", "answers a pre-vote request", "tentative", optional=True),
        short_label="VoteReply",
        rule=f"Count the vote if it is for the current election. With votes from a {QUORUM}, become leader, or "
        "start the real election after a pre-vote. Become a follower if the reply has a higher term, or if "
        f"a {QUORUM} is out of reach.",
        name=("vote reply", "vote"),
        subject=lambda vote: f"{'granted' if vote.granted else 'refused'} in term {vote.term}",
    )


def _entries_text(message: AppendEntries) -> str:
    first, last = message.prev_index + 1, message.prev_index + len(message.entries)
    if not message.entries:
        return "without entries"
    return f"with entry {first}" if first == last else f"with entries {first} to {last}"


class AppendEntries(Message):
    """The leader's request to store `entries` after `prev_index`."""

    term: int
    prev_index: int
    prev_term: int
    entries: tuple[Entry, ...]
    commit: int  # leaderCommit
    sent: int  # the leader's clock, which the response echoes

    display = MessageDisplay(
        "AppendEntries",
        LEADER_TERM,
        Field("prevLogIndex", "the index of the entry just before the new ones", "prev_index"),
        Field("entries", "the log entries to store; none in a heartbeat", count=True, optional=True),
        Field("prevLogTerm", "the term of the entry at prevLogIndex", "prev_term"),
        Field("leaderCommit", "the leader's commitIndex", "commit"),
        SENT,
        short_label="Append",
        about=notes.REQUEST_NAMES,
        rule="Reply false if term < currentTerm. Otherwise restart the election timeout. Reply false if the log "
        "has no entry at prevLogIndex with the term prevLogTerm. Delete a conflicting entry and all that "
        "follow it, and append the new entries. If leaderCommit > commitIndex, set commitIndex to "
        "min(leaderCommit, index of the last new entry) (Figure 2).",
        subject=_entries_text,
    )

    @property
    def commands(self) -> tuple[Command, ...]:
        """The clients' commands among the entries."""
        return commands_in(self.entries)


class Appended(Message, ImpliesNote):
    """The response to AppendEntries or InstallSnapshot.

    On success, the logs match up to `index`. Otherwise they differ at `index`, and match at most up to `hint`.
    """

    term: int
    success: bool
    index: int
    sent: int
    hint: int = 0
    hint_term: int = 0

    display = MessageDisplay(
        "AppendEntriesReply",
        Field("term", "the follower's currentTerm"),
        Field("success", "whether the follower has an entry that matches prevLogIndex and prevLogTerm"),
        Field("matchIndex", "the logs match up to this index", "index", when=lambda message: message.success),
        Field(
            "rejectedIndex", "the prevLogIndex that did not match", "index", when=lambda message: not message.success
        ),
        Field("hintIndex", "the logs match at most up to this index", "hint", when=lambda message: not message.success),
        Field("hintTerm", "the follower's term at hintIndex", "hint_term", when=lambda message: not message.success),
        SENT,
        short_label="AppendReply",
        rule="Step down if term > currentTerm. On success, advance matchIndex and nextIndex, and commit "
        f"{COUNTED_ENTRY} once a {QUORUM} has it. On failure, lower nextIndex to the last possible "
        "match and retry (§5.3).",
        name=("AppendEntries reply", "reply"),
        subject=lambda reply: f"(stored up to {reply.index})" if reply.success else "(rejected)",
    )

    def implied_note(self, cause: Any, receiver: int) -> Note | None:
        """Say which commands of the request `cause` the follower has stored or rejected."""
        if not (isinstance(cause, AppendEntries) and cause.entries):
            return None
        if self.success:
            return notes.Stored(commands_in(cause.entries[: self.index - cause.prev_index]), cause.term)
        why = "the sender's term is stale" if cause.term < self.term else "the previous entry does not match"
        return notes.NotStored(cause.commands, why)


class Heartbeat(AppendEntries):
    """An AppendEntries request without entries."""

    display = MessageDisplay(
        "Heartbeat",
        *AppendEntries.display.fields,
        rule="Handle it as AppendEntries without entries: reply false if term < currentTerm, and otherwise "
        "restart the election timeout. If the log matches at prevLogIndex, advance commitIndex towards "
        "leaderCommit and reply true.",
        name="heartbeat",
    )


class Heard(Appended):
    """The response to a heartbeat."""

    display = MessageDisplay(
        "HeartbeatReply",
        *Appended.display.fields,
        short_label="HBReply",
        rule="Step down if term > currentTerm. Otherwise record that the follower responded, which reads and "
        "CheckQuorum depend on. On success, advance matchIndex. On failure, lower nextIndex and send the "
        "missing entries.",
        name=("heartbeat reply", "reply"),
    )


class Snapshot(Struct, frozen=True):
    """The configuration and the state machine as of the entry at `index`. `store` must not be modified."""

    index: int = 0
    term: int = 0
    members: Membership = Membership()
    store: Store = field(default_factory=Store)

    def display_text(self, formatter: Formatter) -> str:
        return f"up to index {self.index:,}, term {self.term}" if self.index else "none"


class InstallSnapshot(Message):
    """The leader's snapshot, in a single chunk, for a follower that needs compacted entries (Figure 13)."""

    term: int
    snapshot: Snapshot
    sent: int

    display = MessageDisplay(
        "InstallSnapshot",
        LEADER_TERM,
        Field("lastIncludedIndex", "the snapshot replaces all entries up to this index", "snapshot.index"),
        Field("lastIncludedTerm", "the term of that entry", "snapshot.term"),
        Field("lastConfig", "the configuration as of that entry", "snapshot.members", summary=False),
        Field("data", "the values of the state machine", "snapshot.store.values", summary=False),
        SENT,
        short_label="Snapshot",
        rule="Reply false if term < currentTerm. If lastIncludedIndex > commitIndex, reset the state machine "
        "from the snapshot. Keep the log if it has the snapshot's last entry, and otherwise discard it "
        "(Figure 13).",
    )


class TimeoutNow(Message):
    """The leader's request that the target of a leadership transfer start an election (thesis §3.10)."""

    term: int
    deadline: int = 0  # the leader's clock when it aborts the transfer

    display = MessageDisplay(
        "TimeoutNow",
        LEADER_TERM,
        Field("deadline", "the leader's clock when it aborts the transfer", format="time"),
        rule="If the term is current and this server is a voter, start an election at once, without a pre-vote "
        "(thesis §3.10).",
    )


class AddServer(Message):
    """A new server's request to join the cluster (thesis §4.1)."""

    server: int
    term: ClassVar[int] = 0

    display = MessageDisplay(
        "AddServer",
        Field("newServer", "the server to add to the configuration", "server", "agent"),
        rule="The leader adds the server as a learner, and gives it a vote once it has caught up. Any other "
        "server forwards the request to the leader. A server that was removed is told so instead (thesis "
        "§4.1).",
        name=("join request", "join"),
    )


class Removed(Message):
    """A notice that the receiver is not a member as of the committed entry with `commit_term` and `commit_index`."""

    commit_term: int
    commit_index: int
    term: ClassVar[int] = 0

    display = MessageDisplay(
        "RemovedFromCluster",
        Field("commitIndex", "the committed index as of which the receiver is not a member", "commit_index"),
        Field("commitTerm", "the term of that entry", "commit_term"),
        short_label="Removed",
        rule="Unless the log has a later entry, become a follower, and stop starting elections and asking to join.",
        name=("removal notice", "removed"),
    )
