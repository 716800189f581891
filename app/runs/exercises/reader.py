"""Reads an exercise file as an `Experiment` with steps. The file is untrusted, so it names neither code nor a file."""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from app.base.storage.old_encodings import convert_utf16_or_32, convert_windows_1252
from app.runs.exercises.misreads import find_misreads, hidden_steps
from app.runs.exercises.syntax import (
    COMMAND,
    EXERCISE_FILE,
    STEP_FIELDS,
    Line,
    LineGroup,
    check_numbered_field,
    split_sections,
)
from engine.base.commands.grammar import command_names, parse
from engine.base.commands.selection import suggest
from engine.base.commands.vocabulary import ScriptLocation, Stop
from engine.base.errors import CommandError, FileError, ScenarioError, abbreviate
from engine.base.numbers import read_seed
from engine.declarations.decorators import Experiment
from engine.declarations.params import all_file_parameters, find_spec, match_name, read_params, read_value, specs
from engine.declarations.scenario import Scenario
from engine.declarations.tutorials import ALWAYS_FALSE, ALWAYS_TRUE, Question, Step
from scenarios.common.side_by_side import require_one_side
from scenarios.inputs.access import refusing_all_files
from scenarios.inputs.text import decode, read_bytes
from scenarios.old_values import within_limits
from scenarios.presets import with_preset
from scenarios.registry import SCENARIOS, canonical_name, find, is_file_name

MAX_ANSWERS = 3  # the keys 1 to 3
MIN_SPEED, MAX_SPEED = 0.001, 1_000.0
PANES = {"agents": "agents", "messages": "messages", "main": "stage", "metrics": "metrics", "events": "story"}
"""The `Step.look` for each value of `look:`."""

_PARAMETER = re.compile(r'\s*([^\s=]+)\s*=\s*(?:("(?:[^"\\]|\\["\\])*")|([^\s"]+))(?!\S)')
_STATED_ANSWERS = {"yes": ALWAYS_TRUE, "no": ALWAYS_FALSE}


class Exercise(NamedTuple):
    """An exercise file. The name of its `tutorial` is the file's path."""

    kind: type[Scenario]
    tutorial: Experiment
    header: LineGroup
    steps: list[LineGroup]
    """The lines of each step, for the mistakes that only a run can find."""
    warnings: tuple[str, ...] = ()


def read_exercise(path: str, kind: type[Scenario] | None = None) -> Exercise:
    """Read the exercise at `path`. `kind` is its scenario, if the user has named one. Raises SwarmscopeError."""
    text, warnings = read_exercise_text(path)
    exercise = parse_exercise(text, path, kind)
    return exercise._replace(warnings=(*warnings, *exercise.warnings))


def read_exercise_text(path: str | Path) -> tuple[str, list[str]]:
    """Return the text of the exercise at `path`, and a warning if it may be garbled. Raises FileError."""
    stored = convert_utf16_or_32(read_bytes(path, EXERCISE_FILE))
    converted = convert_windows_1252(stored)
    warnings = [] if converted == stored else [f"{path} was read as Windows-1252; save it as UTF-8"]
    return decode(converted, EXERCISE_FILE, str(path)), warnings


def scenario_name(text: str, source: str) -> str:
    """Return the name of the scenario that the exercise `text` is for, or "". Raises CommandError."""
    return split_sections(text, source)[0].text("scenario")


def parse_exercise(text: str, source: str, kind: type[Scenario] | None = None) -> Exercise:
    """Parse the `text` of the file `source`. Raises CommandError with the line of the first mistake."""
    header, steps = split_sections(text, source)
    kind = _read_scenario(header, kind)
    with refusing_all_files("an exercise"):
        params, notice = within_limits(kind, _read_params(header, kind))
        tutorial = Experiment(
            name=source,
            title=header.text("title") or Path(source).stem,
            watch="",
            params=params,
            seed=_read_seed(header.one("seed")),
            speed=_read_speed(header.one("speed")),
            steps=tuple([_read_step(section, number, kind) for number, section in enumerate(steps, 1)]),
            then=header.text("next"),
            strict=True,
        )
    warnings = [str(parameters_line(header).error(notice))] if notice else []
    return Exercise(kind, tutorial, header, steps, (*warnings, *find_misreads(steps)))


@contextmanager
def errors_at(line: Line) -> Iterator[None]:
    """Turn an error in the value of `line` into a CommandError at that line."""
    try:
        yield
    except CommandError as error:
        raise line.error(error.message, error.column) from None
    except (ScenarioError, FileError) as error:
        raise line.error(str(error)) from None


# The header


def _read_scenario(header: LineGroup, named: type[Scenario] | None) -> type[Scenario]:
    line = header.one("scenario")
    if line is None:
        raise header.first.error("the exercise names no scenario; add a line such as `scenario: raft` below this one")
    name = canonical_name(line.value)
    with errors_at(line):
        if "=" in name:
            raise ScenarioError("expected only the scenario's name; move the rest to a line `parameters:`")
        if is_file_name(name):
            raise ScenarioError(
                "an exercise cannot run a Python file; write the scenario's `name`, and use `play FILE.py --tutorial`"
            )
        if named is not None and name != canonical_name(named.name):
            raise ScenarioError(f"the exercise is for {abbreviate(name)!r}, not {named.name!r}; name that scenario")
        if named is None and name not in SCENARIOS:
            hint = suggest(name[:40], SCENARIOS) or "."
            fix = "For your own scenario, use `play FILE.py --tutorial` with this file"
            raise ScenarioError(f"there is no built-in scenario {abbreviate(name)!r}{hint} {fix}")
        kind = named or find(name)
        require_one_side(kind, "write an exercise for")
    return kind


def _read_params(header: LineGroup, kind: type[Scenario]) -> Mapping[str, Any]:
    params: dict[str, Any] = {}
    for line in header.all("parameters"):
        with errors_at(line):
            for written, value in _split_params(line.value):
                known = match_name(written, [spec.name for spec in specs(kind.Params)])
                spec = find_spec(kind.Params, known or written, kind.name)
                read_value(spec, value)
                if spec.name in params:
                    raise ScenarioError(f"{spec.name} is set twice; remove one value")
                params[spec.name] = value
    if preset := header.one("preset"):
        with errors_at(preset):
            params = with_preset(kind, preset.value, params)
    with errors_at(parameters_line(header)):
        if files := all_file_parameters(read_params(kind.Params, params, kind.name)):
            raise ScenarioError(f"an exercise may not name a file for {files[0]}; choose a built-in value")
    return params


def parameters_line(header: LineGroup) -> Line:
    """Return the line at which to report parameters that do not fit together."""
    return next(iter([*header.all("parameters"), *header.all("preset"), header.first]))


def _split_params(text: str) -> Iterator[tuple[str, str]]:
    position = 0
    while position < len(text):
        match = _PARAMETER.match(text, position)
        if match is None:
            rest = text[position:].lstrip()
            message = f"expected NAME=VALUE, found {abbreviate(rest)!r}; put a value with spaces in double quotes"
            raise CommandError(message, column=len(text) - len(rest) + 1)
        yield match[1], match[3] or json.loads(match[2])
        position = match.end()


def _read_seed(line: Line | None) -> int:
    if line is None:
        return 0
    with errors_at(line):
        return read_seed(line.value)


def _read_speed(line: Line | None) -> float:
    if line is None:
        return 0.0
    if not re.fullmatch(r"[0-9]*\.?[0-9]+", line.value) or not MIN_SPEED <= float(line.value) <= MAX_SPEED:
        expected = f"{MIN_SPEED:g} to {MAX_SPEED:g} virtual seconds per second, such as 0.5"
        raise line.error(f"expected a speed of {expected}, found {abbreviate(line.value)!r}")
    return float(line.value)


# Steps


def _read_step(section: LineGroup, number: int, kind: type[Scenario]) -> Step:
    """Read a step. If it is invalid and has a comment that looks like the start of a step, name that as the cause."""
    try:
        return _read_fields(section, number, kind)
    except CommandError as error:
        hidden = next((line for line in hidden_steps(section) if line.number < (error.line or 0)), None)
        if hidden is None:
            raise
        message = f"{error.message} (line {hidden.number} is a comment; to start a step there, write `step: TITLE`)"
        raise CommandError(message, source=error.source, line=error.line, column=error.column) from None


def _read_fields(section: LineGroup, number: int, kind: type[Scenario]) -> Step:
    commands = section.all(COMMAND)
    script = _read_commands(commands, kind)  # first, because a wrapped text or a misspelled field looks like a command
    task, until = section.one("task"), section.one("until")
    if commands and task:
        raise task.error(
            f"the step has a task for the student and a command on line {commands[0].number}; give each its own step"
        )
    if until and commands and until.number < commands[-1].number:
        raise commands[-1].error("a step's commands run before its `until:`; move this one up, or start another step")
    lines = [task] if task else commands
    goal, explanation = section.first.value or f"Step {number}", section.text("explanation")
    if until and until.value.startswith("press "):
        raise until.error("expected a condition such as `time > 5s`; an exercise cannot wait for a key")
    return Step(
        goal=goal,
        text=section.text("text") or goal,
        ask=_read_question(section),
        command=_read_commands([task], kind) if task else script,
        is_automatic=bool(commands),
        location=ScriptLocation(lines[0].source, lines[0].number) if lines else None,
        when=until.value if until else "",
        seen=_without_placeholders(explanation),
        look=_read_pane(section.one("look")),
    )


def _without_placeholders(text: str) -> str:
    """Return the `Step.seen` that shows `text` as it is. A placeholder could read any attribute of the process."""
    return text.replace("{", "{{").replace("}", "}}") if "{" in text else text


def _read_commands(lines: list[Line], kind: type[Scenario]) -> str:
    """Return the commands of `lines` as a script. Blank lines keep them as far apart as they are in the file."""
    by_number = {line.number: _read_command(line, kind) for line in lines}
    numbers = range(lines[0].number, lines[-1].number + 1) if lines else ()
    return "\n".join([by_number.get(number, "") for number in numbers])


def _read_command(line: Line, kind: type[Scenario]) -> str:
    own = {spec.name: spec for spec in kind.commands}
    word = line.value.split()[0].lower()
    if line.field == COMMAND and word not in ("at", "then", *command_names(own)):
        check_numbered_field(line)
        if word in STEP_FIELDS:
            raise line.error(f"a field needs a colon; write `{word}:`")
        hint = suggest(word[:40], command_names(own)) or "."
        fix = "To continue a text, start each line with its field"
        raise line.error(f"there is no command {abbreviate(word)!r}{hint} {fix}")
    with errors_at(line):
        timed = parse(line.value, own, typed=True)
    if timed is None:
        raise line.error("the task has no command; write one, as in `task: crash leader`")
    if isinstance(timed.command, Stop):
        raise line.error("an exercise pauses at the end of each step; write `until: CONDITION` instead of `stop`")
    return str(timed)


def _read_question(section: LineGroup) -> Question | None:
    questions, answers = section.all("question"), _read_answers(section)
    if not questions:
        if answers:
            raise section.all("answer")[0].error("the answer has no question; add a `question:` line above it")
        return None
    if len(answers) < 2:
        raise questions[0].error("a question needs two or three `answer:` lines; put an open question under `text:`")
    if questions[-1].number > section.all("answer")[0].number:
        raise questions[-1].error("a step can have only one question; add a `step:` line above this one")
    if all(condition == ALWAYS_FALSE for condition in answers.values()):
        raise questions[0].error("no answer is correct; add `correct: yes` or `correct: CONDITION` below one")
    return Question(section.text("question"), answers)


def _read_answers(section: LineGroup) -> dict[str, str]:
    """Return the condition of each answer."""
    answers: dict[str, str] = {}
    for previous, line in zip([section.first, *section.lines], section.lines, strict=False):
        if line.field == "answer":
            if line.value in answers:
                raise line.error("the question already has this answer; change or remove it")
            if len(answers) == MAX_ANSWERS:
                raise line.error(f"a step can have one question with at most {MAX_ANSWERS} answers; remove one")
            answers[line.value] = ALWAYS_FALSE
        elif line.field == "correct":
            if previous.field != "answer":
                raise line.error("`correct:` applies to one answer; put it directly below that `answer:` line")
            answers[previous.value] = answer_condition(line)
    return answers


def answer_condition(line: Line) -> str:
    """Return the condition of a `correct:` line."""
    return _STATED_ANSWERS.get(line.value.lower(), line.value)


def _read_pane(line: Line | None) -> str:
    if line is None:
        return ""
    if line.value.lower() not in PANES:
        raise line.error(f"there is no pane {abbreviate(line.value)!r}; choose one of {', '.join(PANES)}")
    return PANES[line.value.lower()]
