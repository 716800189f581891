"""The guide to the membership scenario."""

from collections.abc import Iterator

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of, nth_name
from scenarios.membership.commentary.stories import Detection, is_undisputed, running_suspects
from scenarios.membership.queries.run import MembershipRun

LEAD_IN_PERIODS = 30
VICTIM = 3  # the number of the member that fails


def faults_to_try(sim: MembershipRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    members = names_of(sim, "member")
    if len(members) < 2:
        return
    first, victim = members[0], nth_name(sim, "member", VICTIM)
    yield StoryStep(
        title="Crash a member",
        command=f"crash {victim}",
        effect=f"The members suspect {victim}, and then it is dead in every view.",
        causes=f"{victim} crashed and removal_periods > 0 and failures-detected holds",
        story=Detection,
        lead_in=LeadIn(_is_calm, LEAD_IN_PERIODS * sim.params.period, "a moment without suspects"),
    )
    if sim.params.detector in ("swim", "lifeguard"):  # the others have no acks
        yield FaultToTry(
            title="Overload a member",
            command=f"byzantine {first} overloaded",
            effect=f"{first} reads its acks too late, so it accuses healthy members.",
            causes=f"{first} suspected 8 times",
        )
    yield FaultToTry(
        title="Degrade a member",
        command=f"byzantine {victim} degrading",
        effect=f"{victim} slows down, announces that it is draining, and then crashes.",
        causes=f"{victim} drained and predictions_correct > {{start.predictions_correct}}",
    )


def _is_calm(sim: MembershipRun) -> bool:
    return is_undisputed(sim, sim.ids[nth_name(sim, "member", VICTIM)]) and not running_suspects(sim)


GUIDE = Guide(
    summary=(
        "Members detect each other's failures, and each keeps its own view of the group. A silent member first "
        "becomes a suspect. It can refute that by raising its incarnation number, and is otherwise declared dead. "
        "Members advertise services, and clients route only to the instances that a member reports as healthy."
    ),
    main_view=(
        "Each row is a member: the truth about it, and what the views of the running members say. The timeout is the "
        "time that a suspect has left to refute the first suspicion.\n\n"
        "Press {stage}, {zoom} and {face} for the matrix, in which each row is one member's view. A crash fills a "
        "column, and an overloaded member fills its own row. Under a column's name is the truth; `stop` means frozen. "
        "Beside the matrix are the healthy instances in the commonest view, and those that each client uses. Select "
        "a cell to see its record. {why} traces the event that last changed it, or the member's start."
    ),
    symbols={
        "▆ ·": "alive",
        "▽": "draining",
        "?": "suspect",
        "░ ✕": "dead, in a bar and in the matrix",
        "-": "no record, or the row's member is down",
        "░ ▒ ▓ █": "in the matrix of a large group: the share of views that do not say alive",
    },
    faults_for=faults_to_try,
)
