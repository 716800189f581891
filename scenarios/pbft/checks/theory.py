"""The expected latency and message counts of PBFT (Castro & Liskov 1999), and the conditions under which they apply.

The counts exclude a replica's messages to itself, and assume no batching.
"""

from collections.abc import Mapping
from typing import Any

from engine.base.duration import SECOND
from engine.declarations.theory import Theory, approximately, broken_premise, first_false_premise
from scenarios.pbft.queries import counters
from scenarios.pbft.queries.run import PbftRun

DELAYS_PER_REQUEST = 5  # request, pre-prepare, prepare, commit, reply
MAX_CLIENT_LOAD = 0.5  # the busy share of a client from which the median request queues
LOAD_COMMANDS = ("pay", "join")  # these only add load; a replica that joins is not a member


def expected_metrics(sim: PbftRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the expected value of each metric that has one, or the reason why it does not apply to this run."""
    theories = _normal_case_theories(sim, measured)
    if measured["view_changes"]:
        theories |= _view_change_theories(sim, measured)
    return theories


def _normal_case_theories(sim: PbftRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the values for a run without faults. After a latency change on all links they remain as trends."""
    params = sim.params
    n = params.replicas
    # Under such load the primary waits for checkpoints, or slow backups fall behind.
    is_overloaded = counters.WATERMARK_STALLS.value(sim) or measured["state_transfers"]
    violated = first_false_premise(
        {
            "assumes no message loss": not params.loss,
            "assumes no view change": not measured["view_changes"],
            "assumes no batching": params.batch == 1,
            "assumes that the load fits between the watermarks": not is_overloaded,
        }
    )
    reason = broken_premise(sim.disturbed, LOAD_COMMANDS) or violated
    ordering = (n - 1) + (n - 1) ** 2 + n * (n - 1)  # pre-prepares, prepares, commits
    total = 1 + ordering + n  # with the request and the replies
    if reason and not (broken_premise(sim.disturbed, (*LOAD_COMMANDS, "latency")) or violated or sim.network.links):
        latency = DELAYS_PER_REQUEST * sim.network.median_delay / SECOND
        return {
            "commit_latency_p50": Theory(withheld=reason, trend=latency),
            "messages_per_request": Theory(withheld=reason, trend=ordering),
            "messages_per_request_total": Theory(withheld=reason, trend=total),
        }
    latency = DELAYS_PER_REQUEST * params.latency
    is_idle = params.rate * latency < MAX_CLIENT_LOAD
    obstacle = reason or first_false_premise({"assumes that most requests find their client idle": is_idle})
    return {
        "commit_latency_p50": Theory(withheld=obstacle) if obstacle else approximately(latency),
        "messages_per_request": _theory_unless_withheld(reason, ordering),
        "messages_per_request_total": _theory_unless_withheld(reason, total),
    }


def _view_change_theories(sim: PbftRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the values for a run whose only faults are crashes of the primary."""
    n = sim.params.replicas
    count = measured["view_changes"]
    crashes, live_replaced = counters.REPLICA_CRASHES.value(sim), counters.LIVE_PRIMARIES_REPLACED.value(sim)
    only_primaries = count == measured["view"] == crashes and not live_replaced
    reason = broken_premise(sim.disturbed, (*LOAD_COMMANDS, "crash")) or first_false_premise(
        {
            "assumes no message loss": not sim.params.loss,
            "assumes that only primaries crash, and one view change per crash": only_primaries,
        }
    )
    return {
        "view_change_messages": _theory_unless_withheld(reason, (n - 1) ** 2 * count),  # each backup multicasts one
        "new_view_messages": _theory_unless_withheld(reason, (n - 1) * count),
    }


def _theory_unless_withheld(reason: str, value: int) -> Theory:
    return Theory(withheld=reason) if reason else Theory(value)
