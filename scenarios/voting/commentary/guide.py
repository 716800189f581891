"""The guide to the voting scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import BAR_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.voting.commentary.stories import NoQuorum, has_poll_just_opened
from scenarios.voting.queries import VotingRun

LEAD_IN_POLLS = 10


def faults_to_try(sim: VotingRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, voters = sim.params, names_of(sim, "voter")
    if not names_of(sim, "chair"):
        return
    survivors = min(params.quorum_of(len(voters)) - 1, (len(voters) - 1) // 2)
    if survivors >= 0 and not params.weights:
        timeout = LEAD_IN_POLLS * (params.deadline + params.poll_gap) if params.poll_gap else 0
        yield StoryStep(
            title="Crash most voters",
            command=f"crash {','.join(voters[: len(voters) - survivors])}",
            effect="The next polls miss their quorum, and decide nothing.",
            causes="lapsed 2 times",
            stops="winner != none",
            story=NoQuorum,
            lead_in=LeadIn(has_poll_just_opened, timeout, "a new poll"),
        )
    yield FaultToTry(
        title="Crash the chair",
        command="crash chair",
        effect="No poll opens or closes until the chair restarts.",
        stops="opened or decided",
    )
    yield FaultToTry(
        title="Rig the count",
        command="byzantine chair rigs",
        effect="The chair declares a loser, which violates `right-winner`.",
        causes="right-winner broken",
    )


GUIDE = Guide(
    summary=(
        "A trusted chair sends a proposal to the voters, and counts each voter's first valid ballot. The poll "
        "closes when all ballots are in, or at the deadline. Without a quorum, or if the chair is down at the "
        "deadline, there is no decision."
    ),
    main_view=(
        "The line below the poll's status has each voter's first choice. Each chart counts the same ballots under "
        "one rule, and the first rule decides.\n\n"
        "Press {stage}, {zoom} and {face} for all rules, the rankings and the messages. The matrix there shows "
        "head-to-head results; a Condorcet winner beats every rival."
    ),
    symbols={
        "▸": "the binding rule",
        "▆": "a candidate's score",
        "✓": "the quorum is met; in the matrix, the row beats the column",
        "· ○": "a voter has not voted, or abstains",
        "→ ↻": "a voter has delegated, or its delegate did not vote",
        "◇ ✓ ○": "in the sequence diagram: a poll opens, is decided, or lapses",
        "!": "in the sequence diagram: strategic voters agree on a ballot",
    },
    charts=(BAR_CHART, SEQUENCE_DIAGRAM),
    faults_for=faults_to_try,
)
