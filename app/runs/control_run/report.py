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
    """Return the cost of one fault period, as `analyze --json` prints it.

    Keys:
        faults: The commands that the control run leaves out, other than repairs.
        start, repaired: The times of the first fault and of the repair. `repaired` is null if a fault remains.
        verdicts: Each [verdict](verdicts.md#the-cost-of-a-fault) in turn; the last one stands. It has its `time`, its
            `text`, and its `effects`, the worst first. `unknown` is null, or the reason why there is no comparison.
            Only the JSON lists a verdict that is unknown because the scenario measures no work.

    An effect has a `text`, an `amount` (a count, or seconds) and a `kind`: `violation`, `fraud`, `exception`, `stall`,
    `failed work`, `less work`, `delay` or `backlog`.
    """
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
