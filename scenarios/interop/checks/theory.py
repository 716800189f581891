"""The expected number of executions per tool call.

With loss p, an attempt runs the tool with probability 1 − p, and returns a result with probability (1 − p)². A call
therefore takes 1 / (1 − p)² attempts on average, of which 1 / (1 − p) run the tool.
"""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.interop.queries.run import InteropRun

LOAD_COMMANDS = ("submit", "rediscover", "join")
MILLION = 1_000_000


def theories(sim: InteropRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the theory for `executions_per_call` under the current conditions."""
    return {"executions_per_call": _executions_per_call(sim)}


def _executions_per_call(sim: InteropRun) -> Theory:
    params = sim.params
    if params.deduplicate:
        return Theory(1.0)
    loss = (sim.network.default_link.loss or 0) / MILLION
    reason = broken_premise(sim.disturbed, (*LOAD_COMMANDS, "loss")) or first_false_premise(
        {
            "every message is lost": loss < 1,
            "loss differs between links": all(link.loss is None for link in sim.network.links.values()),
            "timeouts can expire early": params.timeout > params.longest_call and params.latency_model != "lognormal",
        }
    )
    if reason:
        return Theory(withheld=reason)
    if changed := broken_premise(sim.disturbed, LOAD_COMMANDS):
        return Theory(withheld=changed, trend=1 / (1 - loss))
    return Theory(1 / (1 - loss))
