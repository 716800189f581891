"""The theoretical values of the proof-of-work metrics, or the violated assumption when a formula does not apply.

The formulas describe the run as it was configured. A command that changes their inputs withdraws them or restarts their
curve. Payments do not affect how blocks are found, propagated or chosen.
"""

import math
from collections.abc import Mapping
from typing import Any

from engine.base.viewdata.formatting import format_decimal, format_metric
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.pow.checks import faults, formulas
from scenarios.pow.protocol.chain import success_probability
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.run import PowRun

LOAD_COMMANDS = ("pay",)
TRACKED_COMMANDS = (*LOAD_COMMANDS, "hashpower", "crash", "latency")  # the fork theory restarts after these
RELAY_COMMANDS = (
    *LOAD_COMMANDS,
    "latency",
    "loss",
    "duplicate",
    "reorder",
    "bandwidth",
    "partition",
    "drop",
    "deliver",
    "edit",
    "eclipse",
    "release",
    "double-spend",
)
"""Commands that affect block propagation but, at a constant difficulty, not when blocks are found."""

MIN_PERIOD_BLOCKS = 5  # in shorter retarget periods, the factor-of-four limit dominates
MIN_RETARGET_BITS = 3  # a lower difficulty has little room to fall, because a block takes at least two hashes
NEGLIGIBLE_DELAY = 0.02  # as a fraction of the block interval; the attack formulas assume zero delay
RELAY_HOPS = 3  # message delays per relayed block: inv, get-data, block


def theories(sim: PowRun, measured: Mapping[str, Any]) -> Mapping[str, Theory]:
    """Return the theoretical value of each metric that has one, by metric name."""
    constant = Theory(1.0 / success_probability(sim.params.consensus_rules.target))
    return {
        **dict(zip(("stale_rate", "heights_forked", "mean_block_interval"), _fork_theories(sim), strict=True)),
        "rival_share": rival_share(sim),
        "difficulty": Theory(withheld="retargeting makes it follow the hash power")
        if sim.params.retarget
        else constant,
        "attacker_revenue": attacker_revenue(sim),
        "double_spends_won": double_spends_won(sim),
    }


def rival_share(sim: PowRun) -> Theory:
    """Return the expected `rival_share`. It is exact, because mining is a Poisson process."""
    params = sim.params
    assumptions = {
        "it assumes a constant delay": params.latency_model == "constant",
        "it assumes a constant difficulty": not params.retarget,
    }
    withheld = first_false_premise(assumptions) or broken_premise(sim.disturbed, RELAY_COMMANDS)
    shares = [*cluster.hash_power_shares(sim).values()]
    if withheld or not shares:
        return Theory(withheld=withheld or "no node is mining")
    return Theory(formulas.rival_share(shares, params.latency / params.interval))


def attacker_revenue(sim: PowRun) -> Theory:
    """Return a selfish miner's expected share of the canonical blocks."""
    params = sim.params
    if params.attacker != "selfish":
        return Theory(withheld="it assumes attacker=selfish" if cluster.attackers(sim) else "")
    withheld = _violated_attack_assumption(sim)
    if not params.fork_choice.keeps_first_in_tie:
        withheld = "it assumes that a tie goes to the block that arrives first, which gamma models"
    if not withheld and params.attacker_share >= 0.5:
        withheld = "with half of the hash power or more, the attacker's lead grows without bound and stays private"
    return Theory(None if withheld else formulas.selfish_revenue(params.attacker_share, params.gamma), withheld)


def double_spends_won(sim: PowRun) -> Theory:
    """Return the expected number of successes among the completed double-spend attempts."""
    params = sim.params
    tried = counters.DOUBLE_SPENDS_TRIED.value(sim)
    if params.attacker != "double-spend":
        return Theory(withheld="it assumes attacker=double-spend" if tried else "")
    if withheld := _violated_attack_assumption(sim):
        return Theory(withheld=withheld)
    ended = tried - len(faults.double_spenders(sim))
    value = formulas.double_spend_probability(params.attacker_share, params.confirmations, params.premined) * ended
    nakamoto = formulas.nakamoto_estimate(params.attacker_share, params.confirmations) * ended
    estimate = f" (Nakamoto's estimate {format_decimal(nakamoto, 2)})" if params.premined else ""
    return Theory(value, words=format_metric(value) + estimate)


def _fork_theories(sim: PowRun) -> list[Theory]:
    """Return the expected stale rate, fraction of forked heights and block interval.

    They follow from the hash power shares, the mean time between finds, and the measured mean propagation delay.
    """
    params = sim.params
    network = {
        "it assumes no message loss": not params.loss,
        "it assumes similar delays between all miners": params.relay == "direct" or params.topology == "mesh",
    }
    dishonest = "it assumes honest miners" if cluster.attackers(sim) else ""
    withheld = (
        dishonest
        or broken_premise(sim.disturbed, LOAD_COMMANDS if sim.network.links else TRACKED_COMMANDS)
        or _violated_retarget_assumption(params)
        or first_false_premise(network)
    )
    changed = broken_premise(sim.disturbed, LOAD_COMMANDS)
    delay = counters.PROPAGATION.mean(sim)
    if withheld or delay is None or not (shares := [*cluster.hash_power_shares(sim).values()]):
        return [Theory(withheld=withheld or changed)] * 3
    find_interval = params.interval
    if params.retarget:
        minus_one = params.consensus_rules.minus_one
        _, find_interval = formulas.retargeted_intervals(shares, find_interval, delay, params.retarget, minus_one)
    elif changed:
        find_interval /= math.fsum([node.power for node in cluster.miners(sim) if sim.lifecycle.is_alive(node.id)])
    stale = formulas.stale_rate(shares, delay / find_interval)
    forked = formulas.forked_heights(shares, delay / find_interval)
    values = stale, forked, formulas.block_interval(shares, find_interval, delay)
    return [Theory(withheld=changed, trend=value) if changed else Theory(value) for value in values]


def _violated_retarget_assumption(params: PowParams) -> str:
    """Return the violated assumption about retargeting, or "".

    The formulas assume that competing branches usually have the same difficulty, and that it can fall as well as rise.
    """
    if 0 < params.retarget < MIN_PERIOD_BLOCKS:
        return f"it assumes retarget periods of {MIN_PERIOD_BLOCKS} blocks or more"
    return "it assumes a difficulty that can fall" if params.retarget and params.bits < MIN_RETARGET_BITS else ""


def _violated_attack_assumption(sim: PowRun) -> str:
    """Return the violated assumption of the attack formulas, or "". Each block must arrive before the next is found."""
    params = sim.params
    median_delay = sim.meters.percentile(counters.PROPAGATION.name, 0.5)
    if max(params.latency, (median_delay or 0.0) / RELAY_HOPS) > NEGLIGIBLE_DELAY * params.interval:
        return "it assumes negligible propagation delay"
    if params.loss:
        return "it assumes no message loss"
    return _violated_retarget_assumption(params) or broken_premise(sim.disturbed, LOAD_COMMANDS)
