"""What is worth saying of a run of Raft."""

from __future__ import annotations

from engine.history.describe import plural
from engine.notes import AgentId, Note, Quiet


class Stands(Note):
    """A server wants to lead; `tentative`: it only asks whether it could."""

    term: int
    tentative: bool
    tone = "warn"

    def says(self) -> str:
        """What it does."""
        if self.tentative:
            return "{who} asks whether it could win term {term}."
        return "{who} stands for election in term {term}, and votes for itself."


class Elected(Note):
    """A majority has voted for it."""

    term: int
    votes: int
    voters: int
    tells = "{who} leads term {term}, with {votes} of {voters} votes."
    landmark = "♛ {who} leads term {term}"
    tone = "accent"


class NewTerm(Note):
    """A server hears of a later term."""

    term: int


class Follows(Note):
    """A server hears of its term's leader."""

    term: int
    leader: AgentId


class StepsDown(Note):
    """A leader leads no more."""

    term: int
    why: str
    tells = "{who} leads no more: {why}."
    landmark = "▽ {who} steps down"
    tone = "warn"


class Received(Note):
    """A leader has put an entry into its log."""

    entry: int  # its index, called as on the stage: so `w` finds where an entry came from


class Overwrites(Note):
    """A follower takes entries from `first` on out of its log: they were never committed."""

    first: int
    count: int
    tone = "warn"

    def says(self) -> str:
        """What is lost."""
        return f"{{who}} takes {plural(self.count, 'entry')} out, from {{first}} on: its leader has others there."

    def marks(self) -> str:
        """It is worth going back to."""
        return f"↶ {{who}} takes out {plural(self.count, 'entry')}"


class Committed(Note):
    """A server knows in a term that entries from `first` to `last` are committed, and has carried them out."""

    term: int
    first: int
    last: int


class Installed(Note):
    """A server that was too far behind takes over the state."""

    index: int
    leader: AgentId
    tells = "{who} lacks entries that {leader} no longer has, and takes over its state as of entry {index}."
    landmark = "↥ {who} takes over a snapshot"
    tone = "accent"


class Changes(Note):
    """A leader puts another membership into its log."""

    members: str
    tells = "{who} changes who has a vote: {members}."
    landmark = "⇄ {members}"
    tone = "accent"


class HandsOver(Note):
    """A leader wants somebody else to lead."""

    heir: AgentId
    tells = "{who} hands over to {heir}: it takes no more requests, and waits until {heir} has all that it has."
    tone = "accent"


class AnswersSnapshot(Quiet):
    """It answers a snapshot, whether it took it or not, by the same message as it answers entries."""
