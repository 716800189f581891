"""Writes a run as an exercise file, to which a teacher only has to add the words.

The executed commands repeat the run exactly, but only with their times and message numbers. Each simpler spelling is
therefore tried by running it, and kept if the same events happen at the same times.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple, TextIO

from msgspec.structs import replace

from app.exercises.reader import parse_exercise
from app.exercises.syntax import EXERCISE_FILE, FIRST_LINE
from app.exercises.trial import play_exercise
from app.export.request import ExportError, ExportRequest
from app.export.time_span import Progress, TimeSpan
from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import sequence_lines
from engine.base.commands.values import MessagePattern
from engine.base.duration import format_duration
from engine.base.errors import CommandError, ParameterError, SwarmscopeError
from engine.base.plural import plural
from engine.declarations.params import all_file_parameters, named_values, parameter_text, read_params, specs
from engine.declarations.scenario import Scenario
from engine.runtime.events import KIND, MESSAGE, NUMBER, SOURCE, TARGET, TIME, Kind
from engine.runtime.execution.matching import pattern_of_message, pending_messages
from engine.simulation import Simulation
from scenarios.launch import launch, read_script
from scenarios.registry import REAL_TIME_SCENARIOS

MAX_EVENTS = 100_000
MAX_TRIAL_EVENTS = 300_000  # of all runs that try to simplify a single command

_NUMBERED = c.DropMessage | c.DeliverMessage | c.DuplicateMessage | c.EditMessage
_PLACEHOLDERS = """\
# text: Say what is about to happen.
# question: Ask for a prediction.
# answer: A wrong answer
# answer: The correct answer
# correct: yes"""

Script = list[c.ScheduledCommand]


class _Executed(NamedTuple):
    """An executed command: its exact line, its time (µs), and the command with its message named by kind and agent."""

    timed: c.ScheduledCommand
    now: int
    named: c.Command


class _Outcome(NamedTuple):
    """The parts in which equal runs agree: the events other than commands, and the faults of single messages."""

    events: list[tuple[int, ...]]
    message_faults: list[str]


def write_exercise(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write the run up to the end of `request`, and return a summary. Raises ExportError."""
    sim = span.sim
    if sim.scenario.name in REAL_TIME_SCENARIOS:
        raise ExportError("an exercise cannot hold a run of real programs; share the recording instead")
    if sim.twins is not None:
        raise ExportError("an exercise cannot hold a side-by-side run; set it up in one of its scenarios")
    if files := all_file_parameters(sim.scenario.params):
        raise ExportError(f"an exercise cannot name the input file for {files[0]}; share the recording instead")
    span.go_to(request.time_span(span.end)[1])
    if sim.events > MAX_EVENTS:
        raise ExportError(f"the run has {sim.events:,} events, and the limit is {MAX_EVENTS:,}; choose an earlier end")
    run = _Run(sim)
    script = run.simplified_script(progress)
    text = _format_exercise(run, script)
    if len(text.encode()) > EXERCISE_FILE.max_bytes:
        raise ExportError(f"{len(script):,} commands do not fit into an exercise; choose an earlier end")
    file.write(text)
    numbered = sum(_message_number(timed.command) is not None for timed in script)
    caveat = f"; message numbers remain in {plural(numbered, 'command')}" if numbered else ""
    return f"an exercise with {plural(len(script), 'command')}; {run.compare_file(text, request.out)}{caveat}"


class _Run:
    """The run of `sim` up to its position."""

    def __init__(self, sim: Simulation) -> None:
        self.kind, self.seed = type(sim.scenario), sim.seed
        self.params = _changed_params(sim.scenario)
        self.events = sim.events
        self._trial_events = 0
        exact = read_script("\n".join(sim.commands), self.kind)
        self._outcome = self._outcome_of(self._start(exact))
        self._executed = list(self._name_messages(exact))

    @property
    def end_condition(self) -> str:
        """The condition that ends the step where the run ends. A time is easier to read, if it names one event."""
        times = [event[0] for event in self._outcome.events[-2:]]
        is_unique = len(set(times)) == 2 and all(one.now < times[-1] for one in self._executed)
        return f"time >= {format_duration(times[-1])}" if is_unique else f"events >= {self.events}"

    def _start(self, script: Script) -> Simulation:
        return launch(self.kind, self.params, self.seed, script)

    def _name_messages(self, exact: Script) -> Iterator[_Executed]:
        sim = self._start(exact)
        for index, timed in enumerate(exact):
            number = _message_number(timed.command)
            named = timed.command
            while len(sim.commands) <= index:
                pending = () if number is None else pending_messages(sim)
                message = next((event for event in pending if event[NUMBER] == number), None)
                named = (
                    timed.command if message is None else _with_pattern(timed.command, pattern_of_message(sim, message))
                )
                if not sim.step():
                    break
            yield _Executed(timed, sim.now, named)

    def _outcome_of(self, sim: Simulation) -> _Outcome:
        """Run `sim` to the end of this run. Raises CommandError."""
        outcome = _Outcome([], [])
        while sim.events < self.events and sim.step():
            event = sim.trace.ring.at(sim.events)
            assert event is not None
            if event[KIND] != Kind.COMMAND:
                outcome.events.append((event[TIME], event[NUMBER], event[SOURCE], event[TARGET], event[KIND]))
            elif isinstance(event[MESSAGE], c.DropMessage | c.DuplicateMessage | c.EditMessage):
                outcome.message_faults.append(str(event[MESSAGE]))
        self._trial_events += sim.events
        return outcome

    def _repeats(self, script: Script) -> bool:
        """Return whether `script`, given as the commands of an exercise's step, repeats the run."""
        sim = self._start([])
        try:
            for timed in sequence_lines(script):
                sim.apply(timed)
            return self._outcome_of(sim) == self._outcome and not sim.pending
        except CommandError:
            return False

    def simplified_script(self, progress: Progress) -> Script:
        """Return the commands with as few message numbers, times and event numbers as repeat the run."""
        changes: Sequence[Callable[[c.ScheduledCommand, _Executed], c.ScheduledCommand]] = (
            lambda line, executed: replace(line, command=executed.named),
            lambda line, executed: replace(line, at=None, after=None),
            lambda line, executed: line if line.after is None else replace(line, at=executed.now, after=None),
        )
        script = [executed.timed for executed in self._executed]
        for number, change in enumerate(changes):
            progress(number / len(changes), "simplifying the commands")
            changed = [change(line, executed) for line, executed in zip(script, self._executed, strict=True)]
            script = self._adopt(script, changed)
        return script

    def _adopt(self, script: Script, changed: Script) -> Script:
        """Return `script` with those lines of `changed` that leave the run the same."""
        if changed == script or self._repeats(changed):
            return changed
        for index, line in enumerate(changed):
            candidate = [*script[:index], line, *script[index + 1 :]]
            if line != script[index] and self._trial_events < MAX_TRIAL_EVENTS and self._repeats(candidate):
                script = candidate
        return script

    def compare_file(self, text: str, source: str) -> str:
        """Play the exercise `text` as a student would, and say whether it repeats the run."""
        try:
            trial = play_exercise(parse_exercise(text, source, self.kind))
        except SwarmscopeError as error:
            return f"it does NOT repeat this run: {error}"
        # The step ends later than the run if the last command has released a message or a timer.
        if trial.sim.events < self.events or self._outcome_of(self._start(trial.script)) != self._outcome:
            return "it does NOT repeat this run, because its events differ; share the recording instead"
        return "it was played, and repeats this run"


def _changed_params(scenario: Scenario) -> Mapping[str, Any]:
    """Return the parameters that differ from their defaults, or all if the scenario derives a default from others."""
    values = named_values(scenario.params)
    changed = {spec.name: values[spec.name] for spec in specs(scenario.Params) if values[spec.name] != spec.default}
    with suppress(ParameterError):
        if named_values(read_params(scenario.Params, changed)) == values:
            return changed
    return values


def _message_number(command: c.Command) -> int | None:
    if isinstance(command, c.Hold | c.Unhold):
        return command.target if isinstance(command.target, int) else None
    return command.message if isinstance(command, _NUMBERED) else None


def _with_pattern(command: c.Command, pattern: MessagePattern) -> c.Command:
    """Return `command` with `pattern` in place of its message number. A hold by kind would catch later messages too."""
    match command:
        case c.DropMessage():
            return c.DropMatching(pattern)
        case c.DeliverMessage(delay=delay):
            return c.DeliverMatching(pattern, delay)
        case c.DuplicateMessage():
            return c.DuplicateMatching(pattern)
        case c.EditMessage(fields=fields):
            return c.EditMatching(pattern, fields)
    return command


def _quote_value(text: str) -> str:
    return text if re.fullmatch(r'[^\s#"]+', text) else json.dumps(text, ensure_ascii=False)


def _format_exercise(run: _Run, script: Script) -> str:
    params = [f"{name}={_quote_value(parameter_text(value))}" for name, value in run.params.items()]
    lines = [FIRST_LINE, f"title: {run.kind.title}", f"scenario: {run.kind.name}"]
    lines += [f"parameters: {' '.join(params)}"] if params else []
    lines += [f"seed: {run.seed}", "", "step: Watch the run", _PLACEHOLDERS, *map(str, script)]
    lines += [f"until: {run.end_condition}", "# explanation: Say what happened, and why."]
    return "\n".join(lines) + "\n"
