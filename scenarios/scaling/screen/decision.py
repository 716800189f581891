"""States the autoscaler's latest decision in one line, whose result fits 80 columns."""

import re

from engine.base.duration import format_span
from scenarios.scaling.commentary.headlines import has_backlog
from scenarios.scaling.protocol.autoscaler.formula import ROUNDING
from scenarios.scaling.protocol.autoscaler.sizer import PoolSizer
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

LOST_WORKERS = "lost workers count as idle"  # the only cause of "no change" that a calculation does not name
ABBREVIATIONS = (
    (r"reported utilization (\S+)", r"\1 busy"),
    (r"(tasks?) in the system ÷", r"open \1 ÷"),
    ("is within the tolerance of", "→ no change, close to"),
    (ROUNDING, "→"),
    (r" tasks/s × (\S+) each", r"/s × \1"),
    (r"target (\S+) → \d+ plus (\d+) to clear", r"\1 + backlog → {total}; \2 to clear"),
)


def autoscaler_caption(sim: ScalingRun) -> str:
    """Return the calculation of the latest scaling decision. It is empty unless one autoscaler sizes the pool."""
    sizer = cluster.coordinator(sim).sizer
    if sim.params.lead_count or sizer.policy == "fixed":
        return ""
    if not sim.is_up(COORDINATOR):
        return "Autoscaler: stopped with the coordinator"
    if not sizer.calculation:
        return f"Autoscaler: decides every {format_span(sizer.interval)}"
    label = "Last decision" if has_backlog(sim) else "Autoscaler"  # the status line may give a later utilization
    return f"{label}: {_describe_decision(sizer)}"


def _describe_decision(sizer: PoolSizer) -> str:
    """Return the formula and the size that was chosen, and then the details, which a narrow pane drops."""
    reason, *limits = sizer.calculation
    _, recommended = sizer.window.recommendations[-1]
    for pattern, abbreviation in ABBREVIATIONS:
        reason = re.sub(pattern, abbreviation.format(total=recommended), reason)
    formula, *details = reason.split("; ")
    if formula.endswith(" requires no change"):
        cause = details[0] if details else LOST_WORKERS
        formula, details = f"no change, because {cause}", [f"the others were {formula.split()[0]} busy"]
    if sizer.desired < recommended:
        formula += f", limited to {sizer.desired:,}"
    elif sizer.desired > recommended:
        formula += f", but it keeps {sizer.desired:,}"
    if sizer.desired == sizer.max_size and sizer.is_capped:
        limits = []  # they would only repeat the size
    return "; ".join([formula, *limits, *details])
