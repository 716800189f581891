"""The theoretical values of the metrics of a hybrid run."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory, broken_premise
from engine.simulation import Simulation
from scenarios.pow.checks import theory as pow_theory


def theories(sim: Simulation, measured: Mapping[str, Any]) -> Mapping[str, Theory]:
    """Return the theories of proof of work that still apply, and the expected finality delay."""
    params = sim.params
    is_prompt = (
        not params.loss
        and params.latency <= pow_theory.NEGLIGIBLE_DELAY * params.interval
        and params.attacker == "none"
    )
    withheld = (
        broken_premise(sim.disturbed, pow_theory.LOAD_COMMANDS)
        if is_prompt
        else "it assumes fast, lossless voting and honest miners"
    )
    delay = Theory(None if withheld else params.min_finality_lag + (params.checkpoint_every - 1) / 2, withheld)
    attacks = dict.fromkeys(
        ("attacker_revenue", "double_spends_won"), Theory(withheld="it assumes a chain without finality")
    )
    return {**pow_theory.theories(sim, measured), **attacks, "finality_delay": delay}
