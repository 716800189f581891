"""Finds the lines of a valid exercise that probably do not mean what their author intended."""

import re
from collections.abc import Iterator

from app.base.system.platforms import program_command
from app.runs.exercises.syntax import COMMAND, STEP_FIELDS, Line, LineGroup
from engine.base.commands.grammar import parse
from engine.base.commands.selection import suggest
from engine.base.commands.values import TimerPattern
from engine.base.commands.vocabulary import Hold, Unhold, When
from engine.base.errors import abbreviate
from engine.declarations.labels import fold_name
from engine.runtime.events import KIND, TARGET, Kind
from engine.runtime.execution import matching
from engine.simulation import Simulation

_STEP_HEADING = re.compile(r"##+[\s*]*step\b|#[\s*]*step\s*[0-9]*[\s*]*(:|$)", re.IGNORECASE)
_FIELD_HEADING = re.compile(rf"##+[\s*]*({'|'.join(STEP_FIELDS[1:])})[\s*]*:", re.IGNORECASE)


def find_misreads(steps: list[LineGroup]) -> list[str]:
    """Return a warning for each doubtful line of the `steps`."""
    return [str(warning) for step in steps for warning in (*_headings(step), *_misplaced_correct(step))]


def hidden_steps(step: LineGroup) -> list[Line]:
    """Return the comments that look like the start of another step, and have lines of `step` above and below."""
    first, last = (step.lines[0].number, step.lines[-1].number) if step.lines else (0, 0)
    return [line for line in step.comments if first < line.number < last and _STEP_HEADING.match(line.value)]


def _headings(step: LineGroup) -> Iterator[Exception]:
    for line in hidden_steps(step):
        yield line.error(
            f"a line that starts with `#` is a comment, so the step of line {step.first.number} continues; "
            "to start a step, write `step: TITLE`"
        )
    for line in step.comments:
        if match := _FIELD_HEADING.match(line.value):
            yield line.error(f"a line that starts with `#` is a comment; to use it, write `{match[1].lower()}: …`")


def _misplaced_correct(step: LineGroup) -> Iterator[Exception]:
    """Warn of a single `correct: yes` below the last answer, if an earlier answer is “Yes”."""
    answers, marks = step.all("answer"), step.all("correct")
    if len(marks) != 1 or marks[0].number < answers[-1].number:
        return
    *earlier, last = answers
    named = next((answer for answer in earlier if _starts_with(answer.value, marks[0].value)), None)
    if named is not None and not _starts_with(last.value, marks[0].value):
        yield marks[0].error(
            f"`correct:` applies to the answer above it, so {abbreviate(last.value)!r} is correct; "
            f"move it below line {named.number}, or add `correct: no` there"
        )


def _starts_with(answer: str, words: str) -> bool:
    return re.match(rf"{re.escape(words)}\b", answer, re.IGNORECASE) is not None


def find_unknown_timers(steps: list[LineGroup], sim: Simulation) -> Iterator[str]:
    """Yield a warning for each `hold` or `unhold` whose agents have no such timer. `sim` has played the `steps`."""
    own = {spec.name: spec for spec in sim.scenario.commands}
    for line in [line for step in steps for line in step.lines if line.field in (COMMAND, "task")]:
        timed = parse(line.value, own, typed=True)
        command = timed and (timed.command.command if isinstance(timed.command, When) else timed.command)
        target = command.target if isinstance(command, Hold | Unhold) else None
        if isinstance(target, TimerPattern) and target.name and (problem := _timer_problem(sim, target)):
            yield str(line.error(f"“{command}” has no effect, because {problem}"))


def _timer_problem(sim: Simulation, pattern: TimerPattern) -> str:
    """Return why no timer matches `pattern`, or "" if one is declared or has occurred."""
    named = [sim.ids.get(term.name) for term in pattern.who.items]
    agents = range(len(sim.agents)) if None in named else [agent for agent in named if agent is not None]
    declared = [matching.declared_timers(kind) for kind in dict.fromkeys(type(sim.agents[one]) for one in agents)]
    if any(fold_name(pattern.name) == fold_name(word) for timers in declared for one in timers.items() for word in one):
        return ""
    expired = [event for event in sim.trace.ring if event[KIND] == Kind.TIMER and event[TARGET] in agents]
    timers = [*matching.pending_timers(sim, agents), *expired]
    if any(matching.has_timer_name(sim, timer, pattern.name) for timer in timers):
        return ""
    known = sorted(
        {*[name for one in declared for name in one], *[matching.pattern_of_timer(sim, one).name for one in timers]}
    )
    command = f"{program_command()} commands {sim.scenario.name}"
    hint = suggest(pattern.name[:40], known) or f"; `{command}` lists the timers"
    return f"{'no agent has a' if None in named else f'{pattern.who} has no'} timer {abbreviate(pattern.name)!r}{hint}"
