"""The notes that Raft servers record, and their text in the Events pane."""

from __future__ import annotations

from engine.base.plural import plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.note_fields import REASON


class Stands(Note):
    """A server starts an election, or a pre-vote if `tentative`."""

    term: int
    tentative: bool
    tone = "warn"

    display = NoteDisplay(Field("preVote", "it is a pre-vote", "tentative"), label="candidate")

    def get_event_text(self) -> str:
        if self.tentative:
            return "{who} starts a pre-vote for term {term}."
        return "{who} becomes a candidate for term {term}."


class Elected(Note):
    """A candidate wins an election."""

    term: int
    votes: int
    voters: int
    event_text = "{who} is elected leader of term {term} with {votes}/{voters} votes."
    key_event = "♛ {who} leads term {term}"
    tone = "accent"

    display = NoteDisplay(Field("votes", "the votes that it received"), Field("voters", "the servers that can vote"))


class NewTerm(Note):
    """A server adopts a higher term."""

    term: int


class Follows(Note):
    """A follower learns who leads its term."""

    term: int
    leader: AgentId


class StepsDown(Note):
    """A leader converts to follower."""

    term: int
    why: str
    event_text = "{who} steps down: {why}."
    key_event = "▽ {who} steps down"
    tone = "warn"

    display = NoteDisplay(REASON)


class Received(Note):
    """A leader appends an entry to its log."""

    entry: int  # the index; the main view uses the same name, so that "why" can trace an entry to this note
    event_text = "{who} appends an entry to its log."
    tone = "dim"

    display = NoteDisplay(Field("index", "the index of the new entry", "entry"), label="appended")


class Overwrites(Note):
    """A follower deletes `count` conflicting entries, starting at index `first`."""

    first: int
    count: int
    tone = "warn"

    display = NoteDisplay(
        Field("fromIndex", "the first deleted entry", "first"),
        Field("entries", "the number of deleted entries", "count"),
    )

    def get_event_text(self) -> str:
        return f"{{who}} deletes {plural(self.count, 'conflicting entry')} from index {{first}}."

    def get_key_event(self) -> str:
        return f"↶ {{who}} deletes {plural(self.count, 'entry')}"


class Committed(Note):
    """A server in `term` commits and applies the entries from `first` to `last`."""

    term: int
    first: int
    last: int

    display = NoteDisplay(
        Field("fromIndex", "the first newly committed entry", "first"),
        Field("toIndex", "the last newly committed entry", "last"),
    )


class Installed(Note):
    """A follower installs the leader's snapshot."""

    index: int
    leader: AgentId
    event_text = "{who} installs a snapshot from {leader}, up to index {index}."
    key_event = "↥ {who} installs a snapshot"
    tone = "accent"

    display = NoteDisplay(label="snapshot-installed")


class Changes(Note):
    """A leader appends a configuration entry."""

    members: str
    event_text = "{who} changes the configuration to {members}."
    key_event = "⇄ {members}"
    tone = "accent"

    display = NoteDisplay(label="config-changed")


class HandsOver(Note):
    """A leader starts a leadership transfer to `heir`."""

    heir: AgentId
    event_text = "{who} starts a leadership transfer to {heir} and stops accepting requests."
    tone = "accent"

    display = NoteDisplay(Field("target", "the server that is to lead next", "heir", "agent"), label="transfer-started")


class TransferAborted(Note):
    """A leader gives up a leadership transfer to `target`."""

    target: AgentId
    event_text = "{who} aborts the leadership transfer to {target} and accepts requests again."
    tone = "warn"


class LearnerStalled(Note):
    """A leader stops waiting for `learner`."""

    learner: AgentId
    event_text = "{who} stops waiting for the learner {learner}, which is not catching up."
    tone = "warn"


class LearnsOfRemoval(Note):
    """A server that missed its removal learns of it from `sender`."""

    sender: AgentId
    event_text = "{who} learns from {sender} that it was removed from the cluster."


class AnswersSnapshot(Quiet):
    """A server responds to InstallSnapshot. The metrics need this to tell that response from an AppendEntries one."""
