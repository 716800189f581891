"""The messages between the chair and the voters."""

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId
from scenarios.voting.protocol.choice.profiles import Ranking


def format_ranking(ranking: Ranking | None, _: Formatter) -> str:
    """Format a ranking as `A > B = C`."""
    return " > ".join([" = ".join(tier) for tier in ranking or ()]) or "none"


POLL = Field("poll", "the number of the poll")


class Proposal(Message):
    poll: int
    rule: str
    candidates: tuple[str, ...]

    display = MessageDisplay(
        "CallForVotes",
        POLL,
        Field("rule", "the voting rule that decides the poll"),
        Field("candidates", "the alternatives to rank"),
        short_label="Call",
        rule="For a new poll, decide after a random delay and send a ballot. For a repeated call, resend the ballot.",
        name=("call for votes", "call"),
    )


class Ballot(Message):
    poll: int
    ranking: Ranking
    delegate: AgentId  # the voter itself, unless it delegates its vote

    display = MessageDisplay(
        "Ballot",
        POLL,
        Field("ranking", "the voter's preference, best first", format=format_ranking, optional=True),
        Field("castBy", "who casts this vote: the voter, or its delegate", "delegate", "agent"),
        rule="Accept each eligible voter's first valid ballot before the deadline, and close the poll once all "
        "have voted. If the poll is closed, reply with the result.",
        name="ballot",
    )


class Result(Message):
    poll: int
    winner: str  # empty if the poll reached no decision

    display = MessageDisplay(
        "PollResult",
        POLL,
        Field("winner", "the winning candidate; none if the poll reached no decision"),
        rule="Record that the poll is over, and stop resending the ballot.",
        name="result",
    )
