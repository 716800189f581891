"""The verdicts on all faults of a finished run, as JSON data."""

from collections.abc import Callable
from typing import Any

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.effects import Setback, effects_of
from app.runs.rewinding.history import History
from engine.base.duration import seconds
from engine.base.muted_output import muted_output
from engine.judge.faults import ComparedFaults
from engine.judge.sentences import SEPARATOR, describe_cause, summarize
from engine.judge.verdict import Verdict
from engine.runtime.observers.work_trail import UNMEASURED

NO_WORK = "this scenario does not measure its work"
"""The reason for an unknown cost that only the JSON output reports, because it says nothing about the fault."""
PROGRESS_INTERVAL_S = 0.1
DIGITS = 4  # a reading is taken one microsecond before a round time


def fault_costs(history: History, on_progress: Callable[[int], None] = lambda now: None) -> list[dict[str, Any]]:
    """Return a JSON object for each fault period up to the position of `history`, which counts as the run's end.

    At short intervals, `on_progress` gets the time (µs) that a control run has reached.
    """
    if not has_control_runs(history.sim):
        return []
    controls = ControlRuns(history, ends_here=True)
    controls.joins_periods = False
    return period_costs(controls, on_progress)


def period_costs(controls: ControlRuns, on_progress: Callable[[int], None]) -> list[dict[str, Any]]:
    """Complete the `controls`, and return a JSON object for the faults that each leaves out."""
    while controls.has_work:
        with muted_output():  # what the scenario prints there has not happened in the run
            controls.work(PROGRESS_INTERVAL_S)
        on_progress(controls.latest_time)
    return [_period_data(controls, faults) for faults in controls.compared]


def last_verdict(period: dict[str, Any]) -> dict[str, Any]:
    """Return the recovery from the faults of `period`, or else its last verdict; empty if it has neither."""
    known = [one for one in period["verdicts"] if one["unknown"] != NO_WORK]
    return period["recovery"] or next(reversed(known), {})


def _period_data(controls: ControlRuns, faults: ComparedFaults) -> dict[str, Any]:
    """Return the cost of one fault period, as `analyze --json` prints it.

    Keys:
        faults: The commands that the control run leaves out, other than repairs.
        start, repaired: The times of the first fault and of the repair. `repaired` is null if a fault remains.
        verdicts: The [verdicts](control-run.md#the-cost-of-a-fault) at the end of each comparison, and at the last
            reading of the work before the repair, or else at the end of the run. The last one stands.
            Each has its `time`, its `text`, and its `effects`, the worst first.
            `unknown` is null, or the reason why there is no comparison.
            Only the JSON lists a verdict that is unknown because the scenario measures no work.
        recovery: The [recovery](#recovery-from-a-fault). It is null if the scenario measures no work, or if the control
            run has a problem.

    An effect has a `text`, an `amount` (a count, or seconds) and a `kind`: `violation`, `fraud`, `exception`, `stall`,
    `failed work`, `less work`, `delay` or `backlog`.
    """
    period, last = faults.first, controls.verdict(faults)
    verdicts = {verdict.latest.reading.time: verdict for verdict in controls.milestones(faults)}
    if last is not None and len(states := [one for one in last.states if one.reading.time <= period.repaired]) > 1:
        verdicts.setdefault(states[-1].reading.time, controls.verdict_at(faults, states))
    ordered = [verdicts[time] for time in sorted(verdicts)]
    entries = [_verdict_data(verdict, effects_of(controls.sim, verdict)) for verdict in ordered]
    if problem := controls.problem(faults):
        entries.append(_unknown_data(*problem))
    harmful = [verdict for verdict in ordered if verdict.has_had_effect or verdict.violations]
    has_recovery = last is not None and last.work is not UNMEASURED
    return {
        "faults": faults.commands,
        "start": seconds(period.start.time),
        "repaired": None if period.repair is None else seconds(period.repaired),
        "verdicts": entries,
        "recovery": _recovery_data(last, harmful[-1] if harmful else last) if last and has_recovery else None,
    }


def _verdict_data(verdict: Verdict, effects: list[Setback]) -> dict[str, Any]:
    time, is_measured = verdict.latest.reading.time, verdict.work is not UNMEASURED
    if not (is_measured or effects):
        return _unknown_data(time, NO_WORK)
    return {
        "time": round(seconds(time), DIGITS),
        "text": summarize(verdict) if is_measured else effects[0].text,
        "effects": [effect._asdict() for effect in effects],
        "unknown": None,
    }


def _unknown_data(time: int, reason: str) -> dict[str, Any]:
    text = f"Cost unknown, because {reason}"
    return {"time": round(seconds(time), DIGITS), "text": text, "effects": [], "unknown": reason}


def _recovery_data(verdict: Verdict, told: Verdict) -> dict[str, Any]:
    """Return the recovery from one fault period, as `analyze --json` prints it. Times are in seconds.

    Keys:
        time: The end of the comparison: that of the recovery, the next fault or the end of the run.
        text: The [verdict](control-run.md#the-verdict), as Events has it, and at most one cause.
        outage: The longest time for which no work was completed because of the faults; 0 if there was none.
        outage_lasts: Whether the latest fault's longest outage lasted at `time`, so that `outage` is a lower bound.
        catch_up: `caught up`, `still behind`, `never behind`, or `luck` where luck exceeds the effect, as in mining.
        caught_up_after: The time from the first fault until the run had caught up or its backlog was gone. It is null
            unless `catch_up` is `caught up`.
        behind_for: The same, but 0 if the run was never behind, and the time so far if it is still behind.
        behind: The units of work that the run lacked at `time`; null where luck exceeds the effect.
    """
    return {
        "time": round(seconds(verdict.latest.reading.time), DIGITS),
        "text": SEPARATOR.join(filter(None, (summarize(told), describe_cause(told)))),
        "outage": _rounded(verdict.outage),
        "outage_lasts": verdict.outage_lasts,
        "catch_up": str(verdict.catch_up),
        "caught_up_after": _rounded(verdict.caught_up_after),
        "behind_for": _rounded(verdict.behind_for),
        "behind": verdict.behind,
    }


def _rounded(duration: int | None) -> float | None:
    return None if duration is None else round(seconds(duration), DIGITS)
