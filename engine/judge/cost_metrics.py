"""The metrics of a fault's cost, which `run` prints and a sweep compares."""

from collections.abc import Mapping
from enum import StrEnum
from typing import Any

COST_METRICS = {
    "outage": ("s", "longest unusual pause in completed work"),
    "caught_up_after": ("s", "time to catch up with the run without the fault"),
    "behind": ("units", "work missing, against the run without the fault"),
}
"""The unit and the help of each metric, by its name."""


class CatchUp(StrEnum):
    """Whether a run has made up for its faults. The result that says the least about the time comes first."""

    LUCK = "luck"
    """Chance decides whether the run is level with its control, as in mining."""
    STILL_BEHIND = "still behind"
    CAUGHT_UP = "caught up"
    NEVER_BEHIND = "never behind"


def read_cost_metric(cost: Mapping[str, Any], name: str) -> tuple[float | None, bool]:
    """Return the metric `name` of a run's `fault_cost`, and whether it is only a lower bound."""
    if name == "caught_up_after":
        return cost["behind_for"], cost["catch_up"] == CatchUp.STILL_BEHIND
    return cost[name], name == "outage" and bool(cost["outage_lasts"])
