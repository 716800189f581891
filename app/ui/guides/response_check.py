"""Finds the mistakes in a scenario's responses, rules and headlines, by telling them under many faults."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from string import Formatter
from typing import NamedTuple

from rich.cells import cell_len

from app.ui.guides.effects import STEP_S, WARM_UP_S, apply_command, virtual_duration
from app.ui.guides.repairs import repair_since
from engine.base.commands.selection import suggest
from engine.base.commands.values import quote
from engine.base.errors import CommandError
from engine.declarations.authoring.members import is_built_in
from engine.declarations.authoring.source import location_of_value
from engine.declarations.exceptions import SCENARIO_ERRORS, error_location, format_error
from engine.declarations.params import specs
from engine.declarations.responses import RUN_PLACEHOLDERS, Response, StopAt, rule_of
from engine.declarations.scenario import Scenario
from engine.declarations.stories import MAX_TEXT_CELLS, StoryStop, stories_of
from engine.runtime.stories.response_story import ResponseStory, is_about
from engine.simulation import Simulation
from engine.views.headline import is_warning
from scenarios.guides import declared_faults, demo_runs

SEEDS = 10  # for the stops that the first one does not reach
MAX_STEP_EVENTS = 20_000
MAX_LINE_CELLS = 72  # one line of 80 columns; the status line leaves out the time of a stop that needs the room
MAX_CAUSE_CELLS = 50  # of a warning, which follows the length of a stall
AGENT_FAULTS = ("crash {}", "freeze {}", "partition {} | *")
NETWORK_FAULTS = ("loss 30%", "duplicate 30%")


class ResponseMistake(NamedTuple):
    """The `description` of a mistake, and the run of the demo that shows it, if one does."""

    description: str
    sim: Simulation | None = None


def declared_responses(kind: type[Scenario]) -> list[Response]:
    """Return the responses of `kind` that are declared by their notes."""
    stories = stories_of(kind)
    return [one for one in stories.responses if isinstance(one, Response)] if stories else []


def response_mistakes(kind: type[Scenario], seed: int) -> Iterator[ResponseMistake]:
    """Yield the mistakes in the responses of `kind`. Those that need no run come first."""
    responses = declared_responses(kind)
    unreached = [stop for response in responses for stop in response.stops]
    for response in responses:
        if response.after and response.after not in responses:
            yield _mistake(kind, response.stops[0], "follows a response that `responses` does not list; add that one")
    for stop in unreached:
        yield from [_mistake(kind, stop, problem) for problem in _placeholder_problems(kind, stop)]
    yield from _routine_cues(kind, responses, demo_runs(kind, seed)[-1])
    matches: set[tuple[int, bool]] = set()  # the id of a stop, and whether a note of it was about its story's item
    for number in range(SEEDS):
        for commands in _fault_sequences(kind, demo_runs(kind, seed)[-1]):
            sim = demo_runs(kind, seed + number, record=True)[-1]
            awaited: dict[tuple[int, str], type] = {}  # the note of each stop, by its id and its story's item
            for story, told in _told_stops(kind, sim, commands, WARM_UP_S + number / SEEDS):
                stop = story.response(sim).stops[max(0, story.reached)]  # an opening belongs to the first
                awaited |= {(id(one), story.item): one.note for one in story.response(sim).stops}
                unreached = [one for one in unreached if one is not stop or not told.note]
                yield from [_mistake(kind, stop, problem, sim) for problem in _length_problems(told)]
            for note in sim.trace.notes:
                rule_of(sim, note)  # its exception names the line
                noted = type(note.data)
                matches |= {(at, is_about(sim, note, item)) for (at, item), one in awaited.items() if one is noted}
            if error := sim.sample_error:
                raised = f"{format_error(error)}{error_location(error, only_users=True)}"
                yield ResponseMistake(f"the scenario's code raises {raised}", sim)
        if not unreached:
            return
    for stop in unreached:
        advice = "check its note and `only_if`, or add a fault to the guide that provokes it"
        if any(response.after and stop is response.stops[0] for response in responses):
            advice = (
                "its note must follow a repair that comes directly after the story of its `after`, be about that "
                "story's item, and pass `only_if`"
            )
        elif any(response.opening and stop is response.stops[0] for response in responses):
            advice = f"check that `opening` returns a sentence, {advice}"
        elif (id(stop), False) in matches and (id(stop), True) not in matches:
            advice = "its note is about another item than the response's first note. Give both the same `about`"
        yield _mistake(kind, stop, f"is reached by no fault that was tried; {advice}")


def long_headline(kind: type[Scenario], seed: int) -> str:
    """Return a warning about an author's headline that a narrow status line would leave out or cut, if there is one."""
    for commands in () if is_built_in(kind.headlines.__module__) else _fault_sequences(kind, demo_runs(kind, seed)[-1]):
        sim = demo_runs(kind, seed, record=True)[-1]
        with suppress(*SCENARIO_ERRORS):  # the status line reports it
            for _ in _under_faults(kind, sim, commands, WARM_UP_S):
                for headline in sim.scenario.headlines(sim) or ():
                    text = min(headline.texts, key=cell_len)
                    if cell_len(text) > (limit := MAX_CAUSE_CELLS if is_warning(headline) else MAX_LINE_CELLS):
                        advice = f"add a wording of at most {limit} characters to its texts"
                        return f"the headline {text!r} does not fit the status line at 80 columns; {advice}"
    return ""


def _mistake(kind: type[Scenario], stop: StopAt, problem: str, sim: Simulation | None = None) -> ResponseMistake:
    location = location_of_value(kind, stop.text)
    return ResponseMistake(f"the stop at {stop.note.__name__}{location and f' ({location})'} {problem}", sim)


def _placeholder_problems(kind: type[Scenario], stop: StopAt) -> Iterator[str]:
    fields = [*stop.note.__struct_fields__, *RUN_PLACEHOLDERS]
    parameters = [f"params.{spec.name}" for spec in specs(kind.Params)]
    for template in [one for one in (stop.text, stop.brief) if isinstance(one, str)]:
        try:
            paths = [path for _, path, _, _ in Formatter().parse(template) if path is not None]
        except ValueError:
            yield "has a brace without its partner; write {{ or }} for a brace in the text"
            return
        for path in paths:
            name, attribute, *_ = f"{path}.".replace("[", ".").split(".")
            if name not in fields and not hasattr(stop.note, name):
                hint = suggest(name, fields) or f"; its placeholders are {', '.join(fields)}"
                yield f"has the placeholder {{{path}}}, which the note lacks{hint}"
            elif name == "params" and not hasattr(stop.note, name) and not hasattr(kind.Params, attribute):
                yield f"has the placeholder {{{path}}}, which is no parameter{suggest(path, parameters)}"


def _length_problems(told: StoryStop) -> Iterator[str]:
    limits = (("text", told.text, MAX_TEXT_CELLS), ("brief", told.brief, MAX_LINE_CELLS))
    advice: Mapping[str, str] = {"text": "shorten it", "brief": "shorten it, or pass a shorter `brief`"}
    for name, text, limit in limits:
        if cell_len(text) > limit:
            yield f"says {text!r}, which has {cell_len(text)} characters. Only {limit} fit its {name}; {advice[name]}"


def _routine_cues(kind: type[Scenario], responses: Sequence[Response], sim: Simulation) -> Iterator[ResponseMistake]:
    """Report each response that would begin without any fault, because a story would blame any fault for it."""
    cues, serial = [response.stops[0] for response in responses if not (response.after or response.opening)], 0
    for _ in _intervals(kind, sim, WARM_UP_S + STEP_S):
        notes, serial = list(sim.trace.notes.after_serial(serial, unless=lambda _: False)), sim.trace.notes.total
        for stop in [cue for cue in cues if any(cue.accepts(sim, note) for note in notes)]:
            advice = "begin with another note, or narrow this one with `only_if`"
            yield _mistake(kind, stop, f"begins a response, but also occurs without faults; {advice}", sim)


def _fault_sequences(kind: type[Scenario], sim: Simulation) -> Iterator[list[str]]:
    """Yield the commands of each fault of the guide, and then common faults for each role and title."""
    for fault in declared_faults(kind):
        yield [step.command for step in fault.steps()]
    first_of_role = {sim.lifecycle.roles[agent]: quote(sim.names[agent]) for agent in reversed(sim.present())}
    for target in (*first_of_role.values(), *[f"1 of {title.name}" for title in kind.titles]):
        yield from [[fault.format(target)] for fault in AGENT_FAULTS]
    yield from [[fault] for fault in NETWORK_FAULTS]


def _told_stops(
    kind: type[Scenario], sim: Simulation, commands: Sequence[str], start_s: float
) -> Iterator[tuple[ResponseStory, StoryStop]]:
    """Yield the story and the sentence of each declared stop that is told under the `commands`."""
    log = sim.fault_log.stories
    count = log.count
    for _ in _under_faults(kind, sim, commands, start_s):
        told = log.stops[-1] if log.count > count else None
        if told and isinstance(log.latest, ResponseStory) and (told.stop.note or told.is_opening):
            yield log.latest, told.stop
        count = log.count


def _under_faults(kind: type[Scenario], sim: Simulation, commands: Sequence[str], start_s: float) -> Iterator[None]:
    """Give the `commands` in turn and then repair them. Yield at each of the `_intervals` that follow."""
    sim.run_to(virtual_duration(kind, start_s))
    with suppress(CommandError):  # no agent has the title, or the scenario refuses the fault
        for command in commands:
            apply_command(kind, [sim], command)
            yield from _intervals(kind, sim, STEP_S)
        if repair := repair_since([sim], [0]):
            apply_command(kind, [sim], "\n".join(repair.commands))
            yield from _intervals(kind, sim, STEP_S)


def _intervals(kind: type[Scenario], sim: Simulation, screen_s: float) -> Iterator[None]:
    """Run for `screen_s` seconds on the screen, and yield after each interval in which a story can have one stop."""
    end, last_event = sim.now + virtual_duration(kind, screen_s), sim.events + MAX_STEP_EVENTS
    for time in range(sim.now, end, sim.fault_log.stories.interval):
        sim.run_to(time)
        yield
        if sim.events > last_event:
            return
