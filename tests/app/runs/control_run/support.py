"""Runs a script, and returns the verdicts on its faults."""

from app.runs.control_run.report import fault_costs
from app.runs.rewinding.history import History
from engine.base.duration import SECOND
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find


def history_of(name, seed, script, seconds, params=None):
    """Return a run at `seconds`. Semicolons separate the lines of `script`, and the parameters default to the demo."""
    params = with_preset(find(name), DEMO, {}) if params is None else params
    history = History(launch(name, params, seed, script.replace("; ", "\n"), record=True), lambda: 0.0)
    history.go_to_time(round(seconds * SECOND))
    return history


def verdicts_of(*run, **options):
    """Return the JSON form of all verdicts on the run that `history_of` describes."""
    return [verdict for period in fault_costs(history_of(*run, **options)) for verdict in period["verdicts"]]
