"""Puts a row of Metrics into words, if it shows more harm than the count of completed work does."""

from __future__ import annotations

from app.runs.control_run.recovery import NOTICEABLE
from app.runs.control_run.sentences import Clause, reported_harms
from app.runs.control_run.snapshot import RecoverySnapshot
from engine.base.viewdata.scoreboard import LevelChart, ScoreRow
from engine.tools.explanation.reasons.harms import Measure
from engine.views.headline import format_stall_duration


def leading_clause(
    snapshot: RecoverySnapshot, latency: ScoreRow | None, wait: int | None, chart: LevelChart | None
) -> Clause | None:
    """Return a clause about missing updates or the `latency`; None if the verdict has a worse harm, or has ended.

    `wait` is the time (µs) for which the oldest unit has waited, if the row shows that in place of a mean.
    """
    has_worse_harm = any(harm.measure is not Measure.WORK for harm in reported_harms(snapshot))
    if has_worse_harm or snapshot.state == "recovered" or not snapshot.is_present:
        return None
    return _missing_updates(snapshot, chart) or _longer_latency(snapshot, latency, wait)


def _missing_updates(snapshot: RecoverySnapshot, chart: LevelChart | None) -> Clause | None:
    """Describe the level of a broadcast. Once the faults are repaired, an excess can be a matter of timing."""
    reading = snapshot.recovery.reading
    is_lasting = snapshot.is_harmed or not snapshot.is_repaired
    if chart is None or not (snapshot.work.is_broadcast and is_lasting and reading.backlog >= NOTICEABLE):
        return None
    count = f"{reading.own.waiting:,} {chart.name}"
    return Clause((f"{count} instead of {max(0, reading.normal.waiting):,}",), brief=count)


def _longer_latency(snapshot: RecoverySnapshot, row: ScoreRow | None, wait: int | None) -> Clause | None:
    """Describe the `row`, unless the run is known to be behind."""
    if row is None or not row.is_worse or snapshot.is_harmed or snapshot.luck:
        return None
    if wait is not None and not snapshot.work.is_broadcast:  # other units may not wait at all
        noun, duration = snapshot.work.noun, format_stall_duration(wait)
        return Clause((f"the oldest {noun} has waited {duration}",), brief=f"longest wait {duration}")
    values = [f"{label} {row.own[0]}" for label in row.labels[:2]]  # a later label is another word
    return Clause(tuple([f"{value} instead of {row.normal}" for value in values]), brief=values[-1])
