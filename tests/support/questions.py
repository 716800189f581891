"""Asks `W` and `w` for their reasons, headless. `history_of` in `guilty_faults.py` builds the run."""

from typing import NamedTuple

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.lines import closing_lines
from app.runs.questions.reasons import questions_about
from engine.base.viewdata.status_text import ViolationHeadline
from engine.tools.explanation.violations.symptom import violated
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer

MAX_LINES = 6  # of Events, at one moment


class Asked(NamedTuple):
    """A question, which is the status line, a line of Events or an agent's name, and the points of its answer."""

    question: str
    points: list[str]
    has_failed: bool

    @property
    def text(self):
        return " ".join(self.points)


class Moment:
    """The present of `history`, as the paused screen shows it when no story is being told."""

    def __init__(self, history):
        self.sim = sim = history.sim
        self.framer = Framer(sim)
        self.controls = controls = ControlRuns(history)
        self.lines, verdict = list(self.framer.event_lines()), None
        if sim.fault_log.periods:
            for _ in range(10):
                if controls.catch_up(60):
                    break
            verdict = controls.verdict()
            self.lines = sorted([*self.lines, *closing_lines(controls)], key=lambda line: line.time)
        self.headline = self.framer.headline(FrameInputs(has_tutorial=True, verdict=verdict))  # which tells no story
        self.questions = questions_about(history, controls)

    def status(self):
        """Press `W`."""
        broken = self.sim.invariant_checker.broken
        names = [name for name in broken if broken[name].index == self.headline.index]
        if isinstance(self.headline, ViolationHeadline) and names:
            return _asked(self.headline.texts[0], self.questions.about_violation(violated(self.sim, names[0])))
        return _asked(self.headline.texts[0], self.questions.about_status(self.headline))

    def agent(self, name):
        """Press `w` on an agent."""
        return _asked(name, self.questions.about_agent(self.sim.ids[name]))

    def line(self, words, position=-1):
        """Press `w` on the last line of Events that has these `words`, or on the one at `position` among them."""
        return self._about([line for line in self.lines if words in line.text][position])

    def everything(self):
        """Ask about the status line, every agent, and the latest lines of Events that are not routine."""
        lines = [line for line in self.lines if line.tone not in ("plain", "dim")][-MAX_LINES:]
        agents = [self.agent(self.sim.names[agent]) for agent in self.sim.present()]
        return [self.status(), *agents, *map(self._about, lines)]

    def _about(self, line):
        return _asked(line.text, self.questions.about_line(line))


def _asked(question, answer):
    return Asked(question, [point.text for point in answer.points], answer.has_failed)
