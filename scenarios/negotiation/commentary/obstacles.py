"""The obstacles of the negotiation scenario: a deadlock that nobody breaks, and a missing owner."""

from collections.abc import Collection, Iterator

from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.stopped import running
from scenarios.common.coordinator import is_unreachable, suggested_repair
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.process import Process
from scenarios.negotiation.queries.run import NegotiationRun
from scenarios.negotiation.queries.wait_for import current_deadlocks


def obstacles(sim: NegotiationRun) -> Iterator[Obstacle]:
    """Yield an obstacle for a deadlock under a policy that does not detect it, and for owners that answer nobody."""
    if sim.params.policy != "detect" and (knots := current_deadlocks(sim)):
        knot = tuple(sorted(knots[0]))
        yield Obstacle(Reach.SOME, lambda: describe_deadlock(sim, knot, "no owner will break it"), agents=knot)
    if not sim.disturbed:
        return
    processes = [process.id for process in running(sim, Process)]
    owners = [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Owner)]
    if silent := [owner.name for owner in owners if is_unreachable(sim, owner.id, processes)]:
        yield Obstacle(Reach.SOME, lambda: _describe_silence(silent), answer=suggested_repair(sim))


def describe_deadlock(sim: NegotiationRun, knot: Collection[int], outlook: str) -> tuple[str, ...]:
    """Return the texts about the deadlock of the processes in `knot`. `outlook` says whether it will end."""
    brief = f"Deadlock: {abbreviate_list([sim.names[process] for process in sorted(knot)], 5)}"
    return f"{brief} wait for each other · {outlook}", brief, f"Deadlock of {plural(len(knot), 'process')}"


def _describe_silence(owners: list[str]) -> tuple[str, ...]:
    brief = f"No grants from {abbreviate_list(owners)}"
    return f"{brief}: only its owner can grant a resource", brief, f"No grants from {plural(len(owners), 'owner')}"
