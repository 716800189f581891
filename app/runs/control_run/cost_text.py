"""The section of `run` that says what the faults have cost."""

from collections.abc import Mapping
from typing import Any

from app.base.reports.formatting import format_table
from app.runs.control_run.fault_list import list_faults
from engine.base.viewdata.formatting import NO_VALUE, format_metric
from engine.judge.cost_metrics import COST_METRICS, CatchUp, read_cost_metric
from engine.simulation import Simulation

_INSTEAD_OF_HELP = {
    CatchUp.LUCK: "luck or timing decides which run is ahead",
    CatchUp.STILL_BEHIND: "has not made up for the missing work",
    CatchUp.NEVER_BEHIND: "never clearly behind the run without the fault",
}


def format_cost(cost: Mapping[str, Any], sim: Simulation) -> str:
    """Format the verdicts and the metrics of `cost`. Each gives way to a metric of `sim` with the same name."""
    verdicts = [(f"{list_faults(one['faults'])} at {one['start']:g} s: {one['text']}",) for one in cost["verdicts"]]
    taken = {spec.name for spec in sim.scenario.metrics}
    metrics = [_metric_row(cost, name) for name in COST_METRICS if name not in taken and cost["catch_up"]]
    return "\n".join(filter(None, (format_table(verdicts), format_table(metrics, right=(1,)))))


def _metric_row(cost: Mapping[str, Any], name: str) -> tuple[str, ...]:
    unit, text = COST_METRICS[name]
    value, is_lower_bound = read_cost_metric(cost, name)
    if value is None:
        return name, NO_VALUE, "", _INSTEAD_OF_HELP[CatchUp.LUCK]
    if name == "caught_up_after":
        text = _INSTEAD_OF_HELP.get(cost["catch_up"], text)
    return name, ">" * is_lower_bound + format_metric(value), unit, text
