"""The verdicts on all faults of a finished run, for `swarmscope analyze`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.faults import ComparedFaults
from app.runs.control_run.forms import VerdictForm
from app.runs.control_run.recovery import HarmSign
from app.runs.control_run.sentences import describe_cause, summarize
from app.runs.control_run.snapshot import RecoverySnapshot
from app.runs.control_run.verdicts import Verdict
from app.runs.control_run.wording import describe
from app.runs.rewinding.history import History
from engine.base.duration import seconds
from engine.runtime.observers.fault_log import FaultPeriod

PROGRESS_INTERVAL_S = 0.1
DIGITS = 4  # a reading is taken one microsecond before a round time


def fault_costs(history: History, on_progress: Callable[[int], None] = lambda now: None) -> list[dict[str, Any]]:
    """Return a JSON object for each fault period up to the position of `history`, which counts as the run's end.

    At short intervals, `on_progress` gets the time (µs) that a control run has reached.
    """
    if not has_control_runs(history.sim):
        return []
    controls = ControlRuns(history, ends_here=True)
    while controls.has_work:
        controls.work(PROGRESS_INTERVAL_S)
        on_progress(controls.latest_time)
    return [
        _period_data(faults.first, controls.verdicts(faults.first), _recovery_of(controls, faults))
        for faults in controls.compared
    ]


def _recovery_of(controls: ControlRuns, faults: ComparedFaults) -> dict[str, Any] | None:
    """Return the data of the recovery from `faults`. A later fault without an effect does not replace its text."""
    snapshot = controls.snapshot(faults)
    if snapshot is None:
        return None
    harmful = [one for one in controls.milestones(faults) if one.has_had_effect]
    is_news = (
        snapshot.has_had_effect
        or snapshot.violations
        or snapshot.form not in (VerdictForm.WORKING, VerdictForm.UNKNOWN)
    )
    told = harmful[-1] if harmful and not is_news else snapshot
    return _recovery_data(snapshot, " · ".join(filter(None, (summarize(told), describe_cause(told)))))


def _period_data(period: FaultPeriod, verdicts: list[Verdict], recovery: dict[str, Any] | None) -> dict[str, Any]:
    """Return the cost of one fault period, as `analyze --json` prints it.

    Keys:
        faults: The commands that the control run leaves out, other than repairs.
        start, repaired: The times of the first fault and of the repair. `repaired` is null if a fault remains.
        verdicts: Each [verdict](control-run.md#the-cost-of-a-fault); the last one stands. It has its `time`, its
            `text`, and its `effects`, the worst first. `unknown` is null, or the reason why there is no comparison.
            Only the JSON lists a verdict that is unknown because the scenario measures no work.
        recovery: The [recovery](#recovery-from-a-fault). It is null if the scenario measures no work, or if the control
            run has a problem.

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
        "recovery": recovery,
    }


def _recovery_data(snapshot: RecoverySnapshot, text: str) -> dict[str, Any]:
    """Return the recovery from one fault period, as `analyze --json` prints it. Times are in seconds.

    Keys:
        time: The end of the comparison: that of the recovery, the next fault or the end of the run.
        text: The [verdict](control-run.md#the-verdict), as Events has it, and at most one cause.
        outage: The longest time for which no work was completed because of the faults; 0 if there was none.
        caught_up_after: The time from the first fault until the run had caught up or its backlog was gone. It is null
            if that has not happened, if the run was never behind, and where luck exceeds the effect, as in mining.
        behind: The units of work that the run lacked at `time`; null where luck exceeds the effect.
    """
    states, last = snapshot.states, snapshot.states[-1]
    outages = [state.outages.longest for state in states]
    if last.sign is HarmSign.STOPPED:
        outages.append(last.reading.time - last.outages.start)
    last_harmed = next((state for state in reversed(states) if state.sign is not None), last)
    caught_up_after = round(seconds(last_harmed.ended - snapshot.faults.first.start.time), DIGITS)
    return {
        "time": round(seconds(last.reading.time), DIGITS),
        "text": text,
        "outage": round(seconds(max(outages)), DIGITS),
        "caught_up_after": caught_up_after if last_harmed.has_caught_up else None,
        "behind": None if snapshot.luck else last.reading.gap,
    }
