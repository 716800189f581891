"""The records of the board's topic, and the messages between the board, the controller and the sources."""

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId
from scenarios.blackboard.protocol.entries import Entry, Proposal, hypothesis_name
from scenarios.common.tasks import Task
from scenarios.common.topics import Position

BOARD = 0
CONTROLLER = 1
BOARD_TOPIC = "board"


# The records of the topic. Each problem is an epoch.


POSITION = Field("boardVersion", "the state of the board that the sender has seen, as problem:changes", "position")


class Problem(Message):
    number: int
    clues: tuple[Entry, ...] = ()
    truth: int = 0  # in an identification, the hypothesis that the sensors observe; no other source reads it

    display = MessageDisplay(
        "NewProblem",
        Field("problem", "the number of the problem", "number"),
        Field("clues", "the entries that are given", count=True, optional=True),
        Field(
            "truth",
            "the hypothesis that the sensors observe; no other source reads it",
            format=lambda value, _: hypothesis_name(value),
            when=lambda message: not message.clues,
            summary=False,
        ),
        rule="A source replaces its copy of the board, and sends the controller a new offer. The controller "
        "starts a control cycle.",
        name="new problem",
    )


class Change(Message):
    """An atomic change. The first of `retracted` was named by `author`, and the others rested on it."""

    author: AgentId
    retracted: tuple[Entry, ...]
    posted: tuple[Entry, ...]

    display = MessageDisplay(
        "BoardChange",
        Field("posted", "the entries that were added", optional=True),
        Field("retracted", "an entry that was removed, and all that rested on it", optional=True),
        Field("author", "the knowledge source that made the change", format="agent"),
        short_label="Change",
        rule="A source updates its copy of the board, and sends the controller a new offer. The controller "
        "counts a strike for noise or a refuted deduction, and starts the next control cycle.",
        name=("board change", "change"),
    )


class Outcome(Message):
    """The end of work on a problem. A later change reopens it."""

    solution: str  # empty if there is none
    obstacle: str = ""  # why there is no solution

    display = MessageDisplay(
        "ProblemClosed",
        Field("solution", "the solution that the entries amount to", optional=True),
        Field("unsolved", "why there is no solution", "obstacle", optional=True),
        short_label="Closed",
        rule="Stop working on the problem, until a later change reopens it.",
        name=("closing notice", "closed"),
    )


BoardRecord = Problem | Change | Outcome


# Control. Each `position` is the state of the board that the sender has seen.


class Offer(Message):
    """A source's rating of what it could contribute; 0 if it has nothing."""

    position: Position
    rating: int

    display = MessageDisplay(
        "Bid",
        Field("rating", "how useful the source's next contribution would be, up to 100; 0 if it has none"),
        POSITION,
        rule="Put the rating on the agenda if it is for the latest state of the board. When all sources have bid "
        "or the window closes, activate the one with the highest rating.",
        name="bid",
    )


class Activation(Message):
    task: Task

    display = MessageDisplay(
        "Activate",
        Field("workTime", "the time that the source takes to contribute", "task.size", "duration"),
        Field("deadline", "when the controller stops waiting", "task.deadline", "time"),
        rule="Unless it is already working, the source computes a contribution from its copy of the board, and "
        "sends it to the board.",
        name="activation",
    )


class Contribution(Message):
    position: Position
    proposal: Proposal

    display = MessageDisplay(
        "Contribution",
        Field("post", "the entries to add", "proposal.claims", optional=True),
        Field("retractEntry", "the number of the entry to remove", "proposal.retracts", optional=True),
        POSITION,
        short_label="Contribute",
        rule="Apply and publish the change only if the source has seen the latest state of the board and the "
        "problem is open. A retraction also removes all entries that rest on it.",
        name="contribution",
    )


class Idle(Message):
    """The controller's report that no trusted source has an offer."""

    position: Position
    is_unanimous: bool  # every source has said that it has nothing; otherwise some are silent or demoted

    display = MessageDisplay(
        "AgendaEmpty",
        Field("allSourcesReplied", "every source has said that it has nothing to add", "is_unanimous"),
        POSITION,
        rule="If the report is for the latest state, close the problem if it is solved. Give up on it only if "
        "all sources have replied.",
        name=("idle notice", "idle"),
    )
