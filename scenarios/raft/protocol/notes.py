"""The notes that Raft servers record, and their text in the Events pane."""

from engine.base.plural import abbreviate_list, plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from engine.protocols.store import Command

REASON = Field("reason", "why it happened", "why")
REQUEST_NAMES = "request {commands.serial} of {commands.client}"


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
    term: int = 0
    commands: tuple[Command, ...] = ()  # the entry's command, if it is a client's
    event_text = "{who} appends an entry to its log."
    tone = "dim"

    display = NoteDisplay(
        Field("index", "the index of the new entry", "entry"),
        label="appended",
        hidden=("term", "commands"),
        about=REQUEST_NAMES,
        history="{who} appends it to its log, as leader of term {term}.",
    )


class Stored(Note):
    """A follower has these `commands` in its log, from the leader of `term`. Its reply implies this note."""

    commands: tuple[Command, ...]
    term: int

    display = NoteDisplay(about=REQUEST_NAMES, history="Stored by {who} in term {term}.")


class NotStored(Note):
    """A follower has rejected the entries with these `commands`. Its reply implies this note."""

    commands: tuple[Command, ...]
    why: str

    display = NoteDisplay(REASON, about=REQUEST_NAMES, history="Rejected by {who}: {why}.")


class Overwrites(Note):
    """A follower deletes `count` conflicting entries, starting at index `first`, with these clients' `requests`."""

    first: int
    count: int
    requests: tuple[str, ...] = ()
    tone = "warn"

    display = NoteDisplay(
        Field("fromIndex", "the first deleted entry", "first"),
        Field("entries", "the number of deleted entries", "count"),
        hidden=("requests",),
        about="{requests}",
    )

    @property
    def listed_requests(self) -> str:
        """The first requests in parentheses, after a space; empty if there are none."""
        return f" ({abbreviate_list(self.requests, 2)})" if self.requests else ""

    def get_event_text(self) -> str:
        return f"{{who}} deletes {plural(self.count, 'conflicting entry')} from index {{first}}{{listed_requests}}."

    def get_key_event(self) -> str:
        return f"↶ {{who}} deletes {plural(self.count, 'entry')}"


class Committed(Note):
    """A server in `term` commits and applies the entries from `first` to `last`."""

    term: int
    first: int
    last: int
    commands: tuple[Command, ...] = ()  # those of the clients, if the server is the leader

    display = NoteDisplay(
        Field("fromIndex", "the first newly committed entry", "first"),
        Field("toIndex", "the last newly committed entry", "last"),
        hidden=("commands",),
        about=REQUEST_NAMES,
        history="{who} marks it as committed, as leader of term {term}.",
    )


class Installed(Note):
    """A follower installs the leader's snapshot, which replaces its entries with these `requests`."""

    index: int
    leader: AgentId
    requests: tuple[str, ...] = ()
    event_text = "{who} installs a snapshot from {leader}, up to index {index}."
    key_event = "↥ {who} installs a snapshot"
    tone = "accent"

    display = NoteDisplay(label="snapshot-installed", hidden=("requests",), about="{requests}")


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
