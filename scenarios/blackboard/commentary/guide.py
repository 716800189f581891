"""The guide to the blackboard scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import BAR_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.blackboard.commentary.stories import WrongEntry, can_mislead
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.agent_names import names_of

LEAD_IN_TIMEOUT_S = 180


def faults_to_try(sim: BlackboardRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    sources = names_of(sim, "source")
    if "guesser" in sources and "checker" in sources:
        yield StoryStep(
            title="Post a wrong guess",
            command="byzantine guesser wrong",
            effect="A wrong guess is retracted, with all the entries that rest on it.",
            causes="guesser byzantine and guessed and retracted about guesser",
            story=WrongEntry,
            lead_in=LeadIn(can_mislead, LEAD_IN_TIMEOUT_S, "a guess with many consequences"),
        )
    if "guesser" in sources:
        yield FaultToTry(
            title="Flood the board",
            command="byzantine guesser flood",
            effect="The guesser claims every turn, until the controller demotes it.",
            causes="demoted about guesser",
        )
    if names_of(sim, "controller"):
        yield FaultToTry(
            title="Crash the controller",
            command="crash controller",
            effect="Work stops. A source posts only when the controller gives it a turn.",
            stops="posted",
            then=FaultToTry(
                title="Restart the controller",
                command="restart controller",
                effect="Work resumes, although the controller keeps no durable state.",
                causes="posted 3 times",
            ),
        )


GUIDE = Guide(
    summary=(
        "Knowledge sources solve a problem by reading and writing a shared board, and never talk to each other. "
        "The board is a topic that every source subscribes to. Each entry names its author and the entries that "
        "support it. In each cycle, the sources rate what they could contribute, and a controller activates the "
        "one with the highest rating."
    ),
    main_view=(
        "The problem is on the left, the board's newest entries are in the middle, and the controller's agenda is "
        "on the right. A digit in the grid has the colour of its author's name, and clues are dim. In the agenda, "
        "`last` marks a demoted source.\n\n"
        "Press {stage} and select an entry with the arrow keys. {why} then marks its support, and a second {why} "
        "lists the events that posted it."
    ),
    symbols={
        "·": "an empty cell",
        "= ≠": "an entry that places a digit in a cell, or excludes it",
        "[ ]": "a story's wrong guess, or the entry selected during it; the list has the entries that rest on it",
        "?": "a guess",
        "!": "the entries of a contradiction",
        "✗": "entries that were just retracted",
        "▆": "a source's rating",
        "◇ ✓ ○": "in the sequence diagram: a problem is posed, solved, or abandoned",
        "↶": "in the sequence diagram: an entry is retracted",
    },
    charts=(SEQUENCE_DIAGRAM, BAR_CHART),
    faults_for=faults_to_try,
)
