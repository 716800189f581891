"""Finds the lines of Events that tell the story of the latest fault: the fault, its detection and the recovery.

A scenario does not declare these roles. They follow from a line's tone, from whether it is a key event or names a
faulty agent, and from how often the run reports the same thing anyway. They only decide which lines a full pane keeps
in view.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Hashable, Mapping
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.panes import NarrationLine, StoryRole
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.trace.trace import Noted
from engine.views.key_events import author_name

if TYPE_CHECKING:
    from engine.simulation import Simulation

ROUTINE_COUNT = 4  # a topic with this many lines is routine
MAX_STEPS = 200  # that are kept of one story
_AGENT_FAULT_KINDS = frozenset({"crash", "freeze", "byzantine", "slowed", "clock"})
_FAULT_KINDS = _AGENT_FAULT_KINDS | {"partition"}
_FAILURE_KINDS = frozenset({"broken", "failed", "standstill"})
_ALARMING_TONES = ("warn", "bad")
_RECOVERY_TONES = ("good", "accent")
_WORD = re.compile(r"[\w-]+")


class _Topic(NamedTuple):
    """The properties that lines share if they report the same thing."""

    kind: str  # of the note
    tone: Tone
    names_faulty_agent: bool = False


class _Step(NamedTuple):
    """A line of a command, or the first line on its topic since the latest fault or repair."""

    line: NarrationLine
    role: StoryRole
    topic: _Topic
    is_key_event: bool
    faults: int  # the number of the story's faults up to this line

    @property
    def relevance(self) -> tuple[int, bool, bool]:
        """A value that is larger for a line that is more likely to be a response to the latest fault."""
        return self.faults, self.is_key_event, self.topic.names_faulty_agent


class Story:
    """The roles of the lines since the latest fault period of `sim` began. Add each line, oldest first."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._period = 0  # the number of periods that began before the latest line
        self._faults = 0
        self._faulty_agents: set[str] = set()
        self._steps: dict[Hashable, _Step] = {}
        self._without_fault: Counter[_Topic] = Counter()  # the lines outside all periods
        self._since_fault: Counter[_Topic] = Counter()
        self._since_change: set[_Topic] = set()  # since the latest fault or repair

    def add(self, key: Hashable, line: NarrationLine, note: Noted | None, *, is_commanded: bool) -> None:
        """Add `line`, which Events lists under `key`. It describes `note`, or else repeats a command."""
        periods = self._sim.fault_log.periods
        number = bisect_left(periods, line.index, key=attrgetter("events"))
        if number != self._period:
            self._period, self._faults = number, 0
            self._steps, self._faulty_agents, self._since_fault = {}, set(), Counter()
        period = periods[number - 1] if number else None
        topic = _Topic(note.kind if note else "", line.tone)
        if period is not None:
            if is_commanded and self._answers_command(line, topic):
                self._add_command(key, line, topic, starts_period=line.index == period.events + 1)
                if note and note.kind in _AGENT_FAULT_KINDS:
                    self._faulty_agents.add(author_name(self._sim, note))
            elif note and self._faults:
                self._add_consequence(key, line, note)
        if period is None or (period.end is not None and period.end.time < line.time):
            self._without_fault[topic] += 1

    def _answers_command(self, line: NarrationLine, topic: _Topic) -> bool:
        """Return whether `line`, of a command's event, is the first of that event or on the same topic."""
        previous = next(reversed(self._steps.values()), None)
        is_first = previous is None or previous.line.index != line.index
        return line.tone != "dim" and (is_first or (previous is not None and previous.topic == topic))

    def _add_command(self, key: Hashable, line: NarrationLine, topic: _Topic, *, starts_period: bool) -> None:
        is_fault = starts_period or (topic.kind in _FAULT_KINDS and line.tone in _ALARMING_TONES)
        self._faults += is_fault
        if is_fault or line.tone == "good":
            self._since_change.clear()
        self._add_step(key, _Step(line, "fault" if is_fault else "command", topic, True, self._faults))

    def _add_consequence(self, key: Hashable, line: NarrationLine, note: Noted) -> None:
        topic = _Topic(note.kind, line.tone, not self._faulty_agents.isdisjoint(_WORD.findall(line.text)))
        self._since_fault[topic] += 1
        if topic not in self._since_change and line.tone != "dim":
            self._since_change.add(topic)
            role: StoryRole = "failure" if note.kind in _FAILURE_KINDS else "notable"
            self._add_step(key, _Step(line, role, topic, self._is_key_event(note), self._faults))

    def _add_step(self, key: Hashable, step: _Step) -> None:
        self._steps[key] = step
        if len(self._steps) > MAX_STEPS:
            del self._steps[list(self._steps)[1]]  # the first is the fault

    def _is_key_event(self, note: Noted) -> bool:
        try:
            return self._sim.declared.key_event(self._sim, note) is not None
        except SCENARIO_ERRORS:  # the timeline reports it
            return False

    def with_roles(self, lines: Mapping[Hashable, NarrationLine]) -> tuple[NarrationLine, ...]:
        """Return the `lines` with their roles, after those lines of the story that are too old to be among them."""
        if not self._faults:
            return tuple(lines.values())
        roles = self._roles()
        older = [replace(self._steps[key].line, role=role) for key, role in roles.items() if key not in lines]
        return (*older, *[replace(line, role=roles[key]) if key in roles else line for key, line in lines.items()])

    def _roles(self) -> dict[Hashable, StoryRole]:
        """Return the role of each step that has one, oldest first."""
        steps = self._steps
        consequences = {key: step for key, step in steps.items() if step.role == "notable"}
        routine = {key for key, step in consequences.items() if self._is_routine(step)}
        roles = {key: step.role for key, step in steps.items()}
        if alarms := [key for key, step in consequences.items() if step.line.tone in _ALARMING_TONES]:
            first = max(alarms, key=lambda key: (key not in routine, steps[key].relevance))
            roles[first] = "detection"
        responses = [key for key, step in consequences.items() if step.line.tone in _RECOVERY_TONES]
        if responses := [key for key in responses if key not in routine]:
            last = max(reversed(responses), key=lambda key: steps[key].relevance)
            roles[last] = "recovery"
        return {key: role for key, role in roles.items() if role != "notable" or key not in routine}

    def _is_routine(self, step: _Step) -> bool:
        """Return whether the run often reports the topic of `step` without a fault, or often without a warning."""
        since = 0 if step.line.tone in _ALARMING_TONES else self._since_fault[step.topic]
        return self._without_fault[step.topic] + since >= ROUTINE_COUNT
