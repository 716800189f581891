"""Runs a script, and returns the verdicts on its faults."""

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.report import fault_costs
from app.runs.rewinding.history import History
from engine.base.duration import SECOND
from engine.judge.sentences import describe_run, summarize
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.headlines import headline
from tests.support.scoreboard import summary_of


def history_of(name, seed, script, seconds, params=None):
    """Return a run at `seconds`. Semicolons separate the lines of `script`, and the parameters default to the demo."""
    params = with_preset(find(name), DEMO, {}) if params is None else params
    history = History(launch(name, params, seed, script.replace("; ", "\n"), record=True), lambda: 0.0)
    history.go_to_time(round(seconds * SECOND))
    return history


def verdicts_of(*run, **options):
    """Return the JSON form of all verdicts on the run that `history_of` describes."""
    return [verdict for period in fault_costs(history_of(*run, **options)) for verdict in period["verdicts"]]


class Run:
    """A demo with a script, and its control runs."""

    def __init__(self, name, seed, script, params=None):
        self.history = history_of(name, seed, script, 0, params)
        self.sim, self.controls = self.history.sim, ControlRuns(self.history)

    def verdict(self, seconds):
        self.history.go_to_time(round(seconds * SECOND))
        while self.controls.has_work:
            self.controls.work(1)
        return self.controls.verdict()

    def summary(self, seconds):
        return summary_of(self.sim, self.verdict(seconds), self.controls)

    def condition(self, seconds):
        return self.verdict(seconds).condition

    def measure(self, seconds):
        """Return the `Measure` of the harm that the judge reports, or None."""
        sentence = describe_run(self.verdict(seconds))
        return sentence and sentence.harm and sentence.harm.measure

    def sentence(self, seconds):
        return summarize(self.verdict(seconds))

    def line(self, seconds):
        """Return the status line of the playing run, as if it told no story and answered no command."""
        verdict = self.verdict(seconds)
        return headline(self.sim, is_playing=True, verdict=verdict)
