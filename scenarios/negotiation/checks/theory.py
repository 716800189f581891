"""The published results that the Metrics pane shows beside the measured ones."""

from engine.declarations.theory import Theory, broken_premise
from scenarios.negotiation.checks.metrics import jain_index
from scenarios.negotiation.protocol.configuration import Configuration
from scenarios.negotiation.protocol.fair_share import max_min_shares
from scenarios.negotiation.queries.run import NegotiationRun

NETWORK_FAULTS = ("latency", "loss", "duplicate", "reorder", "bandwidth", "slow", "skew")
OUTAGES = ("crash", "freeze", "partition")


def rubinstein_share(first_discount: float, second_discount: float) -> float:
    """Return the first proposer's share in the subgame-perfect equilibrium."""
    return (1 - second_discount) / (1 - first_discount * second_discount)


def theories(sim: NegotiationRun, configuration: Configuration) -> dict[str, Theory]:
    """Return the theoretical value of each metric that has one in this run."""
    params = configuration.params
    if params.mode == "bargaining":
        share = rubinstein_share(*configuration.discounts)
        allowed = (*NETWORK_FAULTS, *OUTAGES, "join")
        return {"proposer_share": _unless_disturbed(sim, share, allowed), "rounds": _unless_disturbed(sim, 1, allowed)}
    if params.policy == "banker":
        return {"deadlocks": Theory(0)}
    if params.mode == "philosophers" and params.jobs == 1:
        # There is a deadlock exactly if all take their first fork on the same side.
        chance = 1.0 if params.first_fork == "left" else 2 / 2**params.agents
        return {"deadlocks": _unless_disturbed(sim, chance)}
    if params.policy == "fair-share" and params.has_demands:
        return {"fairness": _unless_disturbed(sim, _max_min_fairness(configuration), NETWORK_FAULTS)}
    return {}


def _max_min_fairness(configuration: Configuration) -> float | None:
    demands = [demand for demand in configuration.demands if demand]
    shares = [
        max_min_shares(capacity, [demand.get(resource, 0) for demand in demands])
        for resource, capacity in configuration.capacity.items()
    ]
    return jain_index([sum(of_process) for of_process in zip(*shares, strict=True)])


def _unless_disturbed(sim: NegotiationRun, value: float | None, allows: tuple[str, ...] = ()) -> Theory:
    disturbance = broken_premise(sim.disturbed, allows)
    return Theory(withheld=disturbance) if disturbance else Theory(value)
