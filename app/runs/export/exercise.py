"""Writes a run as an exercise file, to which a teacher only has to add the words.

The executed commands repeat the run exactly, but only with their times and message numbers. Each simpler spelling is
therefore tried by running it, and kept if the same events happen at the same times.
"""

import json
import re
import time
from collections import deque
from collections.abc import Callable, Hashable, Mapping, Sequence
from contextlib import suppress
from itertools import pairwise
from typing import Any, NamedTuple, TextIO

from msgspec.structs import replace

from app.runs.exercises.reader import parse_exercise
from app.runs.exercises.syntax import EXERCISE_FILE, FIRST_LINE
from app.runs.export.request import ExportError, ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from app.runs.live.tutorials.exercise_trial import play_exercise
from app.runs.rewinding.branches import Input
from app.runs.rewinding.executed import cancel_positions, executed_commands, without_commands
from app.runs.rewinding.history import History
from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import sequence_lines
from engine.base.commands.values import MessagePattern
from engine.base.duration import NEVER, format_duration
from engine.base.errors import CommandError, ParameterError, SwarmscopeError
from engine.base.plural import plural
from engine.declarations.params import all_file_parameters, named_values, parameter_text, read_params, specs
from engine.declarations.scenario import Scenario
from engine.runtime.events import KIND, MESSAGE, NUMBER, SOURCE, TARGET, TIME, Kind
from engine.runtime.execution.matching import pattern_of_message, pending_messages
from engine.runtime.observers.active_faults import built_in_faults
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.registry import REAL_TIME_SCENARIOS

MAX_EVENTS = 100_000
MAX_TRIAL_EVENTS = 300_000  # of all runs that try to simplify a single command

_PLACEHOLDERS = """\
# text: Say what is about to happen.
# question: Ask for a prediction.
# answer: A wrong answer
# answer: The correct answer
# correct: yes"""

Script = list[c.ScheduledCommand]


class _Executed(NamedTuple):
    """An executed command: its time (µs), and the command with its message named by kind and agent."""

    now: int
    named: c.Command


class _Outcome(NamedTuple):
    """The parts in which equal runs agree."""

    events: list[tuple[int, ...]]
    """The events other than commands."""
    message_faults: list[str]
    commands: int
    """The number of executed commands other than `cancel`."""
    final_faults: frozenset[Hashable]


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
    numbered = sum(c.message_number(timed.command) is not None for timed in script)
    caveat = f"; message numbers remain in {plural(numbered, 'command')}" if numbered else ""
    return f"an exercise with {plural(len(script), 'command')}; {run.compare_file(text, request.out, script)}{caveat}"


class _Run:
    """The run of `sim` up to its position."""

    def __init__(self, sim: Simulation) -> None:
        self.kind, self.seed = type(sim.scenario), sim.seed
        self.params = _changed_params(sim.scenario)
        self._recorded = sim
        self._trial_events = 0
        self._exact = executed_commands(sim)
        self._executed: list[_Executed] = []
        self._outcome = self._read_recorded_run()

    def end_condition(self, script: Script) -> str:
        """Return the condition that ends the run of `script` where this run ends. A time suits other seeds too."""
        times = [event[0] for event in self._outcome.events[-2:]]
        if len(set(times)) == 2 and all(one.now < times[-1] for one in self._executed):
            return f"time >= {format_duration(times[-1])}"
        if times and not self._recorded.calendar and self._recorded.over:  # it has reached any later time
            return f"time > {format_duration(times[-1])}"
        return f"events >= {self._event_count(script)}"

    def _event_count(self, script: Script) -> int:
        """Return the number of events in which `script` repeats this run. Each command that it omits was one."""
        return self._recorded.events - (len(self._exact) - len(script))

    def _start_replay(self, executed: Script) -> History:
        """Return a new run that gets the `executed` commands as the replay of a recording does."""
        history = History(launch(self.kind, self.params, self.seed), time.perf_counter)
        history.branch.given.extend(map(Input.from_recording, executed))
        return history

    def _read_recorded_run(self) -> _Outcome:
        """Replay this run, fill `_executed`, and return the outcome. Raise ExportError if the replay differs."""
        history = self._start_replay(self._exact)
        sim = history.sim

        def step() -> bool:
            position = len(sim.commands)
            named = _with_named_message(sim, self._exact[position].command) if position < len(self._exact) else None
            has_moved = history.advance(NEVER, 1) > 0
            if named is not None and len(sim.commands) > position:
                self._executed.append(_Executed(sim.now, named))
            return has_moved

        outcome = _outcome_of(sim, self._recorded.events, step)
        if sim.digest != self._recorded.digest:
            raise ExportError("the run's parameters and commands do not repeat it; share the recording instead")
        return outcome

    def _repeats(self, script: Script) -> bool:
        """Return whether `script`, given as the commands of an exercise's steps, repeats the run."""
        sim = launch(self.kind, self.params, self.seed)
        steps = deque(_split_into_steps(script))

        def step() -> bool:
            if not steps or sim.pending or sim.holds.has_release_due:
                return sim.step()
            for timed in sequence_lines(steps.popleft()):
                sim.apply(timed)
            return True

        try:
            return _outcome_of(sim, self._event_count(script), step) == self._outcome and not sim.pending
        except CommandError:
            return False
        finally:
            self._trial_events += sim.events

    def simplified_script(self, progress: Progress) -> Script:
        """Return the commands with as few cancels, message numbers, times and event numbers as repeat the run."""
        changes: Sequence[Callable[[c.ScheduledCommand, _Executed], c.ScheduledCommand]] = (
            lambda line, executed: replace(line, command=executed.named),
            lambda line, executed: replace(line, at=None, after=None),
            lambda line, executed: line if line.after is None else replace(line, at=executed.now, after=None),
        )
        omitted = self._needless_cancels()
        script = without_commands(self._exact, omitted)
        kept = [executed for position, executed in enumerate(self._executed) if position not in omitted]
        for number, change in enumerate(changes):
            progress(number / len(changes), "simplifying the commands")
            script = self._adopt(script, list(map(change, script, kept, strict=False)))
        return script

    def _needless_cancels(self) -> list[int]:
        """Return the positions of the cancels without which the run stays the same.

        The others end the wait for a crash point, or shift the random choices of later commands.
        """
        cancels = cancel_positions(self._exact)
        if not cancels or self._repeats(without_commands(self._exact, cancels)):
            return cancels
        needless: list[int] = []
        for position in cancels:
            if self._may_try_more and self._repeats(without_commands(self._exact, [*needless, position])):
                needless.append(position)
        return needless

    @property
    def _may_try_more(self) -> bool:
        return self._trial_events < MAX_TRIAL_EVENTS

    def _adopt(self, script: Script, changed: Script) -> Script:
        """Return `script` with those lines of `changed` that leave the run the same."""
        if changed == script or self._repeats(changed):
            return changed
        for index, line in enumerate(changed):
            candidate = [*script[:index], line, *script[index + 1 :]]
            if line != script[index] and self._may_try_more and self._repeats(candidate):
                script = candidate
        return script

    def compare_file(self, text: str, source: str, script: Script) -> str:
        """Play the exercise `text`, which has the commands `script`, and say whether it repeats the recorded run."""
        try:
            played = play_exercise(parse_exercise(text, source, self.kind)).sim
        except SwarmscopeError as error:
            return f"it does NOT repeat this run: {error}"
        history, events = self._start_replay(executed_commands(played)), self._event_count(script)
        outcome = _outcome_of(history.sim, events, lambda: history.advance(NEVER, 1) > 0)
        # The last step ends later than the run if the last command has released a message or a timer.
        if played.events < events or outcome != self._outcome:
            return "it does NOT repeat this run, because its events differ; share the recording instead"
        return "it was played, and repeats this run"


def _outcome_of(sim: Simulation, last_event: int, step: Callable[[], bool]) -> _Outcome:
    """Call `step` until `sim` reaches `last_event` or `step` returns False, and return the outcome."""
    events: list[tuple[int, ...]] = []
    message_faults, commands, read = [], 0, 0
    while sim.events < last_event and step():
        for index in range(read + 1, sim.events + 1):
            event = sim.trace.ring.at(index)
            if event is None:  # one step of the exercise gave more commands than the trace keeps
                continue
            if event[KIND] != Kind.COMMAND:
                events.append((event[TIME], event[NUMBER], event[SOURCE], event[TARGET], event[KIND]))
            elif isinstance(event[MESSAGE], c.DropMessage | c.DuplicateMessage | c.EditMessage):
                message_faults.append(str(event[MESSAGE]))
            commands += event[KIND] == Kind.COMMAND and not isinstance(event[MESSAGE], c.Cancel)
        read = sim.events
    return _Outcome(events, message_faults, commands, frozenset(built_in_faults(sim)))


def _split_into_steps(script: Script) -> list[Script]:
    """Return the commands of each step. A `cancel` ends its step, because it would remove the lines below it."""
    bounds = [0, *(position + 1 for position in cancel_positions(script[:-1])), len(script)]
    return [script[start:end] for start, end in pairwise(bounds)]


def _changed_params(scenario: Scenario) -> Mapping[str, Any]:
    """Return the parameters that differ from their defaults, or all if the scenario derives a default from others."""
    values = named_values(scenario.params)
    changed = {spec.name: values[spec.name] for spec in specs(scenario.Params) if values[spec.name] != spec.default}
    with suppress(ParameterError):
        if named_values(read_params(scenario.Params, changed)) == values:
            return changed
    return values


def _with_named_message(sim: Simulation, command: c.Command) -> c.Command:
    """Return `command` with the message of its number named by kind and agent, if that is pending in `sim`."""
    number = c.message_number(command)
    for message in () if number is None else pending_messages(sim):
        if message[NUMBER] == number:
            return _with_pattern(command, pattern_of_message(sim, message))
    return command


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
    first, *others = _split_into_steps(script)
    lines += [f"seed: {run.seed}", "", "step: Watch the run", _PLACEHOLDERS, *map(str, first)]
    for commands in others:
        lines += ["", "step: Keep watching", *map(str, commands)]
    lines += [f"until: {run.end_condition(script)}", "# explanation: Say what happened, and why."]
    return "\n".join(lines) + "\n"
