"""Asks `W` and `w` for their reasons, headless. `history_of` in `guilty_faults.py` builds the run."""

from typing import NamedTuple

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.lines import closing_lines
from app.runs.questions.reasons import questions_about
from engine.base.viewdata.status_text import ViolationHeadline
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.violations.symptom import violated
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer

MAX_LINES = 6  # of Events, at one moment


class Asked(NamedTuple):
    """A question, which is the status line, a line of Events or an agent's name, and the points of its answer.

    `rules` and `facts` have the two parts of each point. `faults` has the kinds of the faults that the answer names.
    """

    question: str
    points: list[str]
    rules: list[str]
    facts: list[str]
    faults: set[FaultKind]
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
            return self._asked(self.headline.texts[0], self.questions.about_violation(violated(self.sim, names[0])))
        return self._asked(self.headline.texts[0], self.questions.about_status(self.headline))

    def agent(self, name):
        """Press `w` on an agent."""
        return self._asked(name, self.questions.about_agent(self.sim.ids[name]))

    def line(self, words, position=-1):
        """Press `w` on the last line of Events that has these `words`, or on the one at `position` among them."""
        return self._about([line for line in self.lines if words in line.text][position])

    def note(self, kind, position=-1, by=None, **fields):
        """Press `w` on the last line of Events about a note of this `kind`, or on the one at `position` among them.

        `kind` is a class, or its name in a condition. The note must have the `fields`, and the author `by` if given.
        """
        notes = [note for note in self.sim.trace.notes if kind in (type(note.data), note.kind)]
        serials = [one.serial for one in notes if all(getattr(one.data, name) == fields[name] for name in fields)]
        return self._about([line for line in self.lines if line.note in serials and by in (None, line.agent)][position])

    def everything(self):
        """Ask about the status line, every agent, and the latest lines of Events that are not routine."""
        lines = [line for line in self.lines if line.tone not in ("plain", "dim")][-MAX_LINES:]
        agents = [self.agent(self.sim.names[agent]) for agent in self.sim.present()]
        return [self.status(), *agents, *map(self._about, lines)]

    def _about(self, line):
        return self._asked(line.text, self.questions.about_line(line))

    def _asked(self, question, answer):
        spans = self.sim.fault_log.spans.between(0, self.sim.now)
        return Asked(
            question,
            points=[point.text for point in answer.points],
            rules=[point.rule for point in answer.points],
            facts=[point.facts for point in answer.points],
            faults={span.kind for span in spans if span.start.event in answer.faults},
            has_failed=answer.has_failed,
        )
