"""Builds the view data of the summary in Metrics."""

from app.runs.control_run.scoreboard import scoreboard_view
from scenarios.guides import scoreboard_of


def summary_of(sim, snapshot=None, controls=None):
    """Return the summary of `sim`. The `controls` of its `snapshot` must have caught up."""
    control = controls.current if snapshot and snapshot.is_present else None
    declared, metrics = scoreboard_of(type(sim.scenario)), sim.declared.metric_views(sim)
    return scoreboard_view(sim, declared, metrics, snapshot, control and control.history.sim)


def row_values(summary):
    """Return the longest value of the run and that of the control, by the longest label of each row."""
    return {row.labels[0]: (row.own[0], row.normal) for row in summary.rows}
