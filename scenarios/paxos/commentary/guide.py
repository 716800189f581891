"""The guide to the paxos scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.paxos.commentary.stories import MissedChoice, is_first_proposer_preparing
from scenarios.paxos.queries.run import PaxosRun

LEAD_IN_TIMEOUT_S = 30


def faults_to_try(sim: PaxosRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, acceptors = sim.params, names_of(sim, "acceptor")
    quorum = max(params.phase1_quorum, params.phase2_quorum)
    if len(proposers := names_of(sim, "proposer")) > 1 and params.variant == "basic":
        victim = proposers[0]
        yield StoryStep(
            title="Crash a proposer",
            command=f"crash {victim}",
            effect=f"Values are still chosen without {victim}. After a restart, it adopts the value that it missed.",
            causes=f"{victim} crashed and decided 3 times",
            story=MissedChoice,
            lead_in=LeadIn(is_first_proposer_preparing, LEAD_IN_TIMEOUT_S, f"a ballot of {victim}"),
        )
    if (spare := len(acceptors) - quorum) > 0:
        yield FaultToTry(
            title="Crash a minority",
            command=f"crash {','.join(acceptors[:spare])}",
            effect=f"{quorum} of {len(acceptors)} acceptors are a quorum, so values are still chosen.",
            causes=f"{acceptors[0]} crashed and decided 3 times",
        )
    if spare >= 0:
        crashed = acceptors[: len(acceptors) - params.phase2_quorum + 1]
        restart = FaultToTry(
            title="Restart one acceptor",
            command=f"restart {crashed[0]}",
            effect="Values are chosen again.",
            causes="decided and learnt",
        )
        yield FaultToTry(
            title="Crash a majority" if 2 * len(crashed) > len(acceptors) else "Crash too many acceptors",
            command=f"crash {','.join(crashed)}",
            effect="No ballot reaches a quorum, so nothing is chosen.",
            stops="decided",
            then=restart if quorum == params.phase2_quorum else None,
        )


GUIDE = Guide(
    summary=(
        "Paxos chooses one value for each slot of a log, although messages are lost and agents crash. In phase 1, "
        "a proposer collects promises from a quorum of acceptors, which reveal any value that may already be "
        "chosen. In phase 2, it proposes that value, or else its own. A value is chosen once a quorum accepts it "
        "in one ballot, even if no learner finds out."
    ),
    main_view=(
        "Each row is a ballot, named by its round and proposer, and each column is an acceptor. A cell shows that "
        "acceptor's response. The row ends with the ballot's outcome. The title gives the quorum sizes. While the "
        "status line follows a restarted proposer, the slot that it missed is at the bottom, as is a selected slot."
    ),
    symbols={
        "·": "no reply",
        "▲": "promised",
        "▽": "rejected with a Nack, which an acceptor also sends unasked when it promises a higher ballot",
        "■": "accepted",
        "★": "accepted as part of a quorum",
        "○": "accepted another value",
        "✗": "a false reply: a faulty acceptor broke a promise or hid an accepted value",
        "✕": "after a name: the acceptor or proposer is down",
        "✓ ♛ !": "in the sequence diagram: a value is decided, a proposer becomes the leader, values collide",
    },
    charts=(SEQUENCE_DIAGRAM,),
    faults_for=faults_to_try,
)
