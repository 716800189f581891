"""The status line of a PBFT run: an outvoted replica, a late request, or an attack."""

from collections.abc import Iterator
from functools import partial

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.runtime.behaviours import active_attackers, count_during_attack
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.headline import ATTACK
from engine.views.parts.countdowns import status_texts
from scenarios.pbft.commentary.obstacles import group_obstacle
from scenarios.pbft.commentary.why import status
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import waiting
from scenarios.pbft.queries.cluster import (
    byzantine_warning,
    current_view,
)
from scenarios.pbft.queries.counters import REJECTED_FROM
from scenarios.pbft.queries.run import PbftRun

LATE_REQUEST_RANK = 45
OUTVOTED_RANK = 20


def explained_headlines(sim: PbftRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline if a replica is outvoted, a request is late, or an attack fails, and no obstacle says more."""
    if group_obstacle(sim):
        return
    if outvoted := waiting.outvoted_replicas(sim):
        yield _outvoted_headline(sim, outvoted)
    elif late := waiting.late_clients(sim):
        yield _late_request_headline(sim, late)
    elif not byzantine_warning(sim):
        yield from _tolerated_attack_headline(sim)


def _tolerated_attack_headline(sim: PbftRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline if running Byzantine agents have acted, and no invariant is violated."""
    attackers = active_attackers(sim)
    names = [f"{agent.name} ({agent.mode})" for agent in attackers]
    if names and not sim.invariant_checker.broken:
        brief = f"Agreement holds despite {abbreviate_list(names, 2)}"
        rejected = sum([count_during_attack(sim, agent, REJECTED_FROM.per(agent.id).name) for agent in attackers])
        detail = f"{plural(rejected, 'message')} rejected" if rejected else "requests still commit"
        headline = Headline((f"{brief}: {detail}", brief, "Agreement holds"), "accent", ATTACK)
        yield ExplainedHeadline(headline, partial(status.tolerated_attack, attackers=attackers))


def _outvoted_headline(sim: PbftRun, outvoted: list[Replica]) -> ExplainedHeadline:
    brief = f"Only {abbreviate_list([replica.name for replica in outvoted])} voted for a new primary"
    headline = Headline((f"{brief}, so a quorum continues in view {current_view(sim)}", brief), "warn", OUTVOTED_RANK)
    return ExplainedHeadline(headline, partial(status.outvoted, replica=outvoted[0]))


def _late_request_headline(sim: PbftRun, late: list[Client]) -> ExplainedHeadline:
    replies = "Too few replies" if any(client.results for client in late) else "No reply"
    cause = f"{replies} to {abbreviate_list([client.name for client in late])}"
    headline = Headline(status_texts(cause, waiting.next_timeout(sim, late)), "warn", LATE_REQUEST_RANK)
    return ExplainedHeadline(headline, partial(status.late_request, late=late))
