"""The guide to the negotiation scenario."""

from collections.abc import Iterator

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.negotiation.commentary.stories import ExpiringLease, is_worker_awaited
from scenarios.negotiation.queries.run import NegotiationRun

LEAD_IN_JOBS = 80  # the mean durations of a job for which `N` waits for a holder that blocks another process


def faults_to_try(sim: NegotiationRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    if sim.params.mode == "bargaining":  # it has no leases
        return
    lead_in = LeadIn(is_worker_awaited, LEAD_IN_JOBS * sim.params.hold, "a job that waits for a holder")
    has_lead_in = sim.params.policy == "detect" and not sim.params.has_demands and sim.scenario.is_endless
    has_workers = sim.params.mode == "resources" and sim.params.policy != "first-come"  # none works in a deadlock
    if has_workers:
        yield StoryStep(
            title="Crash a holder",
            command="crash 1 of state:working",
            effect="The resources of {target} stay reserved until its lease expires.",
            causes="lease-expired",
            story=ExpiringLease,
            lead_in=lead_in if has_lead_in else None,
        )
    yield StoryStep(
        title="Cut off a holder" if has_workers else "Cut off the holders",
        command="partition 1 of state:working | *" if has_workers else "partition",
        effect="A holder can neither renew its lease nor end it. The owner frees the resource when the lease expires.",
        causes="lease-expired",
        lead_in=lead_in if has_workers and has_lead_in else None,
    )
    yield FaultToTry(
        title="Hoard resources",
        command="byzantine p* hoarder",
        effect="No job finishes. The hoarders keep renewing their leases, so none expires.",
        stops="finished",
    )


GUIDE = Guide(
    summary=(
        "Processes request resources from their owners. An owner grants a request, queues it, denies it or makes a "
        "counter-offer. A process holds what it gets under a lease, so the owner can free the resources of a "
        "holder that has died."
    ),
    main_view=(
        "An arrow leads from a waiting process to each holder of the resource that it needs. A red cycle is a "
        "deadlock. An orange one is not a deadlock, because a resource on it has another holder that can still "
        "finish. Processes that wait for the same holders share one line. The bars show each owner's record of its "
        "holders, and count down the lease of a silent one.\n\n"
        "With `demands`, the banker's table or the fair shares appear instead. In `bargaining` mode, each bar is "
        "one offer."
    ),
    symbols={
        "▶ ◀ ▲ ▼": "the head of an arrow, at a holder",
        "↻": "a process on a cycle",
        "━ ┃ ┏ ┓ ┗ ┛ ┣ ┫ ┳ ┻ ╋": "an arrow on a cycle",
        "•": "a process, with its state beside it if there is room",
        "█ ▒ ·": "units that are held, held by an agent that is down, and free",
        "! ╸": "the time until the lease of a silent holder ends",
    },
    faults_for=faults_to_try,
)
