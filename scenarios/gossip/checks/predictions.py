"""The expected metrics and coverage curve of a run, and the conditions under which they apply.

`theory.py` has the formulas.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Curve
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from engine.runtime.topology.latency import from_model, quantiles
from scenarios.gossip.checks import theory
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.queries import cluster, counters, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import tally_of
from scenarios.gossip.queries.traffic import traffic_of

FUTURE_ROUNDS = 12  # future rounds on the curve
MAX_ROUNDS = 400  # rounds on the curve in total
RESTART_COMMANDS = ("crash", "restart", "loss")  # commands after which the curve restarts
MAX_AVOIDING_SHARE = (
    0.25  # the curve assumes that agents keep contacting crashed peers, so at most this share may avoid them
)


def theories(sim: GossipRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the expected value of each metric that has one, or the reason why it does not apply to this run."""
    params = sim.params
    n = len(sim.agents)
    mode = params.mode
    loss = params.loss
    partner = params.partner
    by_metric = {
        name: Theory(withheld=_violated_premise(sim, premises)) for name, premises in _premises(params).items()
    }
    if not by_metric["rounds_to_all"].withheld:
        by_metric["rounds_to_all"] = Theory(theory.mean_rounds_to_all(n, mode, params.fanout, loss, partner))
    if not by_metric["time_to_all"].withheld:
        by_metric["time_to_all"] = Theory(theory.mean_time_to_all(n, mode, 1 / params.interval, loss, partner))
    if not by_metric["residue"].withheld:
        by_metric["residue"] = Theory(theory.rumour_residue(traffic_of(sim).received / n))
    return by_metric | coverage_trend(sim)


@lru_cache(maxsize=4)
def _premises(params: GossipParams) -> dict[str, dict[str, bool]]:
    """Return each metric's assumptions, as a map from the description of an assumption to whether it holds."""
    slowest = quantiles(from_model(params.latency_model, round(params.latency * SECOND)))[-1]
    return {
        "rounds_to_all": {
            "assumes anti-entropy": params.protocol == "anti-entropy",
            "assumes synchronous rounds": params.timing == "rounds",
            "assumes that replies arrive within a round": 2 * slowest < params.interval * SECOND,
        },
        "time_to_all": {
            "assumes a fanout of 1": params.fanout == 1,
            "assumes zero latency": not params.latency,
            "assumes anti-entropy": params.protocol == "anti-entropy",
            "assumes Poisson timing": params.timing == "poisson",
        },
        "residue": {
            "assumes rumour mongering by push": (params.protocol, params.mode) == ("rumour", "push"),
            "assumes at least 50 agents": params.agents >= 50,  # so that (1 − 1/(n−1))^(n−1) is close to 1/e
        },
    }


def _violated_premise(sim: GossipRun, premises: dict[str, bool], *, of_curve: bool = False) -> str:
    """Return the first violated assumption, or an empty string.

    All formulas assume one update on a mesh, with no fault except the initial loss rate. The anti-entropy curve also
    allows more updates, because exchanges compare all of them, and a partition, in which agents distrust only peers
    that they cannot reach anyway.
    """
    shared = {
        "assumes a mesh": sim.params.topology == "mesh",
        "assumes that some messages arrive": sim.params.loss < 1.0,
        "assumes a single update": of_curve or len(tally_of(sim).published) == 1,
    }
    allowed = ("rumour", "update", "partition") if of_curve else ("rumour", "update")
    distrust = counters.DISTRUSTS.value(sim) and "partition" not in sim.disturbed
    return (
        first_false_premise(premises | shared)
        or broken_premise(sim.disturbed, allowed)
        or ("assumes that no agent avoids a peer" if distrust else "")
    )


def _curve_applies(sim: GossipRun) -> bool:
    """Return whether the curve's assumptions hold. It allows one partition that fully separates its sides."""
    premises = _premises(sim.params)
    cuts = propagation.partitions_since_publication(sim)
    if sim.params.protocol == "rumour":
        return not _violated_premise(sim, premises["residue"])
    if len(cuts) > 1 or not all(propagation.side_sizes(sim, cut) for cut in cuts):
        return False
    return not _violated_premise(sim, premises["rounds_to_all"] if sim.params.timing == "rounds" else {}, of_curve=True)


def _first_partition(sim: GossipRun, start: float, unit: float) -> theory.PartitionPeriod | None:
    """Return the first partition since `start` (s), with times in multiples of `unit` seconds, or None."""
    for cut in propagation.partitions_since_publication(sim):
        end = math.inf if cut.end < 0 else (cut.end / SECOND - start) / unit
        return theory.PartitionPeriod(
            max(0.0, (cut.start / SECOND - start) / unit), end, propagation.side_sizes(sim, cut)
        )
    return None


def expected_curve(sim: GossipRun) -> Curve | None:
    """Return the expected coverage since publication, or since the conditions changed; None if no model applies."""
    params = sim.params
    first = next(iter(propagation.receipts(sim).values()), None)
    if first is None:
        return None
    start = first.received_at / SECOND
    if not _curve_applies(sim):
        return _restarted_curve(sim, first.received_at) if _can_restart_curve(sim) else None
    if params.protocol == "rumour":
        times = tuple([time / SECOND for time in sim.series.times])
        traffic = sim.series["received_per_agent"]
        shares = tuple([1.0 - theory.rumour_residue(updates) for updates in traffic])
        return Curve("theory, 1 − e^−traffic", times, shares, theory=True)
    n = len(sim.agents)
    interval = params.interval
    if params.timing == "rounds":
        start = -(-round(start * SECOND) // round(interval * SECOND)) * interval
        rounds = min(MAX_ROUNDS, FUTURE_ROUNDS + max(0, int((sim.seconds - start) / interval)))
        split = _first_partition(sim, start, interval)
        ys = theory.rounds_curve(n, params.mode, params.fanout, params.loss, rounds, params.partner, split)
        return Curve("theory", tuple([start + at * interval for at in range(rounds)]), ys, theory=True)
    lead = _lead_at_partition(sim, start)
    split = _first_partition(sim, start - lead, 1.0)
    spans, ys = _expected_spread(sim, params.loss, split)
    at = max(0, bisect_right(spans, split.start) - 1) if split and lead else 0
    return _extend_to_now(sim, _shifted(spans[at:], start - lead), ys[at:])


@lru_cache(maxsize=4)
def _shifted(spans: tuple[float, ...], start: float) -> tuple[float, ...]:
    """Return the times that lie `spans` after `start`. Every sample of a run needs the same ones."""
    return tuple([start + span for span in spans])


def _lead_at_partition(sim: GossipRun, start: float) -> float:
    """Return how many seconds the run was ahead of the model when a partition interrupted the spread, or 0.

    The curve restarts there from the measured coverage.
    """
    cut = next(iter(propagation.partitions_since_publication(sim)), None)
    if cut is None:
        return 0.0
    receipt_times = [receipt.received_at for receipt in propagation.receipts(sim).values()]
    informed = bisect_right(receipt_times, cut.start)
    if not 1 < informed < len(sim.agents):
        return 0.0
    spans, shares = _expected_spread(sim, sim.params.loss, None)
    return spans[bisect_left(shares, informed / len(sim.agents), hi=len(shares) - 1)] - (cut.start / SECOND - start)


def coverage_trend(sim: GossipRun) -> dict[str, Theory]:
    """Return the curve's current value as a trend for the coverage, while that describes the same update."""
    is_same = not sim.disturbed.keys() & {"rumour", "update", "crash"} and len(tally_of(sim).published) == 1
    curve = expected_curve(sim) if is_same else None
    if curve is None:
        return {}
    at = bisect_right(curve.xs, sim.seconds)
    theory = Theory(trend=curve.ys[at - 1] if at else None)
    if not sim.params.update_interval:
        return {"coverage": theory}
    is_latest = propagation.followed_update(sim) == propagation.latest_update(sim)
    return {"followed_coverage": theory} | ({"coverage": theory} if is_latest else {})


def _can_restart_curve(sim: GossipRun) -> bool:
    """Return whether the only changes are crashes, restarts and the loss rate of all links."""
    params = sim.params
    if (params.protocol, params.topology) != ("anti-entropy", "mesh") or params.timing == "rounds" or sim.network.links:
        return False
    if not sim.disturbed.keys() & RESTART_COMMANDS or sim.disturbed.keys() - {*RESTART_COMMANDS, "rumour", "update"}:
        return False
    down = [agent.id for agent in sim.agents if not sim.lifecycle.is_alive(agent.id)]
    return sum([cluster.count_agents_distrusting(sim, agent) for agent in down]) <= MAX_AVOIDING_SHARE * len(
        down
    ) * cluster.live_count(sim)


def _restarted_curve(sim: GossipRun, start: int) -> Curve | None:
    """Return the curve for the current conditions, starting from the measured coverage at their last change.

    Crashed agents are modelled as an unreachable side of a partition. Those that had the update still count.
    """
    since = max([start, *[turn.time for turn in sim.series.command_marks if turn.verb in RESTART_COMMANDS]])
    receipts = propagation.receipts(sim)
    n = len(sim.agents)
    live = cluster.live_count(sim)
    receipt_times = [one.received_at for agent, one in receipts.items() if sim.lifecycle.is_alive(agent)]
    informed = bisect_right(receipt_times, since)
    informed_down = len(receipts) - len(receipt_times)
    if not 0 < informed < live:
        return None
    split = theory.PartitionPeriod(0.0, math.inf, (live, n - live)) if live < n else None
    spans, shares = _expected_spread(sim, (sim.network.default_link.loss or 0) / MILLION, split)
    at = bisect_left(shares, informed / n)
    if at == len(shares):
        return None
    xs = [since / SECOND + (span - spans[at]) for span in spans[at:]]
    return _extend_to_now(sim, xs, [(informed_down + n * share) / (informed_down + live) for share in shares[at:]])


def _expected_spread(sim: GossipRun, loss: float, split: theory.PartitionPeriod | None) -> theory.Points:
    params = sim.params
    return theory.spread_curve(
        len(sim.agents),
        params.mode,
        params.fanout / params.interval,
        loss,
        params.latency,
        fanout=params.fanout,
        partner=params.partner,
        regular=params.timing == "periodic",
        split=split,
    )


def _extend_to_now(sim: GossipRun, xs: Sequence[float], ys: Sequence[float]) -> Curve:
    """Return a curve through the points, extended at its last value to the current time."""
    if xs[-1] < sim.seconds:
        xs, ys = [*xs, sim.seconds], [*ys, ys[-1]]
    return Curve("theory", tuple(xs), tuple(ys), theory=True)
