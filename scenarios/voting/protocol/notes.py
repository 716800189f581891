"""The notes that the chair and the voters record, and their text in the Events pane."""

from engine.declarations.display import Field, Formatter, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.note_fields import REASON
from scenarios.voting.protocol.choice.profiles import Ranking, format_ranking
from scenarios.voting.protocol.messages import Ballot


def _format_ranking(ranking: Ranking, _: Formatter) -> str:
    return format_ranking(ranking)


def _format_ballot(ballot: Ballot, formatter: Formatter) -> str:
    return _format_ranking(ballot.ranking, formatter) if ballot.ranking else f"via {formatter.agent(ballot.delegate)}"


class Opened(Note):
    poll: int
    rule: str
    quorum: int
    event_text = "The chair opens poll {poll} (rule {rule}, quorum {quorum})."
    key_event = "◇ poll {poll}: {rule}"
    tone = "accent"


class NextPoll(Quiet):
    """The chair is about to open the next poll, because `poll_gap` has elapsed."""


class Cast(Note):
    ballot: Ballot

    display = NoteDisplay(Field("ballot", "the ranking, or the delegate", format=_format_ballot))


class Accepted(Note):
    voter: AgentId
    delegate: AgentId
    ranking: Ranking

    display = NoteDisplay(
        Field("castBy", "the voter, or its delegate", "delegate", "agent"),
        Field("ranking", "the voter's preference, best first", format=_format_ranking),
    )

    @property
    def order(self) -> str:
        return format_ranking(self.ranking)

    def get_event_text(self) -> str:
        if self.delegate != self.voter:
            return "{voter} delegates to {delegate}."
        return "{voter} votes {order}." if self.ranking else "{voter} abstains."


class Rejected(Note):
    voter: AgentId
    why: str
    event_text = "Ballot from {voter} rejected: {why}."
    tone = "warn"

    display = NoteDisplay(REASON)


class Plotted(Note):
    ballot: str
    challenger: str
    instead: str
    event_text = "Strategic voters agree on {ballot} to elect {challenger} instead of {instead}."
    key_event = "! strategic vote for {challenger:.20}"
    tone = "warn"

    display = NoteDisplay(Field("insteadOf", "the winner under sincere voting", "instead"), label="strategic-voting")


class Cycle(Note):
    voters: str
    event_text = "Delegation cycle {voters}: these votes are lost."
    key_event = "↻ delegation cycle"
    tone = "warn"


class Decided(Note):
    poll: int
    winner: str
    tied: bool = False
    key_event = "✓ “{winner:.20}” wins poll {poll}"
    tone = "good"

    def get_event_text(self) -> str:
        return "Poll {poll} is decided: “{winner}” wins" + (" after a tie." if self.tied else ".")


class Lapsed(Note):
    poll: int
    why: str
    event_text = "Poll {poll} closed without a decision: {why}."
    key_event = "○ poll {poll}: no decision"
    tone = "warn"

    display = NoteDisplay(REASON, label="no-decision")


class Informed(Note):
    poll: int
    winner: str
