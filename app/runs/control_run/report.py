"""The verdicts on all faults of a finished run, for `swarmscope analyze`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.verdicts import Verdict
from app.runs.control_run.wording import describe
from app.runs.rewinding.history import History
from engine.base.duration import seconds
from engine.runtime.observers.fault_log import FaultPeriod

PROGRESS_INTERVAL_S = 0.1


def fault_costs(history: History, on_progress: Callable[[int], None] = lambda now: None) -> list[dict[str, Any]]:
    """Return a JSON object for each fault period up to the position of `history`, which counts as the run's end.

    At short intervals, `on_progress` gets the time (µs) that a control run has reached.
    """
    if not has_control_runs(history.sim):
        return []
    controls = ControlRuns(history, ends_here=True)
    while controls.has_missing_verdict:
        controls.work(PROGRESS_INTERVAL_S)
        on_progress(controls.latest_time)
    return [_period_data(period, controls.verdicts(period)) for period in history.sim.fault_log.periods]


def _period_data(period: FaultPeriod, verdicts: list[Verdict]) -> dict[str, Any]:
    return {
        "faults": list(period.faults),
        "start": seconds(period.start.time),
        "repaired": None if period.repair is None else seconds(period.repaired),
        "verdicts": [
            {
                "time": seconds(verdict.time),
                "text": describe(verdict),
                "effects": [{"kind": one.kind, "amount": one.amount, "text": one.text} for one in verdict.effects],
                "unknown": verdict.unknown or None,
            }
            for verdict in verdicts
        ],
    }
