"""Transcripts: scripts of commands, each with its expected output; `pytest --rewrite-transcripts` regenerates them.

The engine's transcripts are in tests/engine/transcripts, and a scenario's is tests/scenarios/NAME/transcript.txt.

A transcript begins with `scenario NAME parameter=value… seed=N`. Lines that start with `>` are input: a command,
`run TIME` or `step N` to advance, or `show` with `agents`, `clocks`, `commands`, `cuts`, `inspect AGENT`, `invariants`,
`links`, `messages`, `metrics`, `timers` or `trace N` to print state. The indented lines below each input are its
expected output. Comments start with `#`.

A scenario's stories.txt has the wording of its stories, so that no other test needs to. Each case in it begins with
`demo NAME parameter=value… seed=N`, and its output is the stops. Its input is a command, `run TIME`, `explain [AGENT]`
for "How it works", or `suggested [TITLE]`, which presses `N` through all suggested faults or through one.
`why` prints the status line and the answer to `W`, and `why AGENT` the answer to `w`.

A scenario's reasons.txt has the wording of its other answers to `W` and `w`, as they are when no story is being told.
Each case begins with `reasons NAME parameter=value… seed=N`, and then its script, with an `at` in each command.
`run TIME`, `step N` and `until NOTE [N]` advance. The last one stops at the next note of that kind, or at the Nth from
now on. The questions are `why`, `why AGENT`, and `why line NOTE [N]` for the last or the Nth such line of Events.
"""

from collections.abc import Callable, Iterator
from functools import cached_property, partial
from itertools import takewhile
from pathlib import Path

import pytest

from app.runs.rewinding.history import History
from engine.base.commands.grammar import parse
from engine.base.commands.reference import BUILTIN
from engine.base.duration import SECOND, format_duration, parse_duration
from engine.base.errors import CommandError
from engine.base.viewdata.formatting import format_metric
from engine.declarations.describe import summary_of
from engine.declarations.scenario import Scenario
from engine.runtime.stories.log import ToldStop
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.gossip.scenario import Gossip
from scenarios.launch import launch, read_script
from scenarios.registry import find, names
from tests.support.crash_points import Payments
from tests.support.engine import BusyScenario, PuppetScenario
from tests.support.guilty_faults import history_of
from tests.support.moments import After, run_until
from tests.support.normal_case import tell
from tests.support.paths import SCENARIO_TESTS
from tests.support.questions import Moment
from tests.support.told_stories import Arrival, play_through, press_through, stage_of, start_demo

ENGINE_FILES = {path.stem: path for path in Path(__file__).with_name("transcripts").glob("*.txt")}
SCENARIO_FILES = {path.parent.name: path for path in SCENARIO_TESTS.glob("*/transcript.txt")}
FILES = dict(sorted((ENGINE_FILES | SCENARIO_FILES).items()))
COMMENTARY_FILES = {
    f"{path.parent.name}-{path.stem}": path
    for name in ("stories", "reasons")
    for path in sorted(SCENARIO_TESTS.glob(f"*/{name}.txt"))
}
KINDS: dict[str, type[Scenario]] = {
    kind.name: kind for kind in (PuppetScenario, BusyScenario, Payments, *map(find, names()))
}
TOLD = 12  # lines of narration that one command shows


class Player:
    """Plays one transcript."""

    def __init__(self, name: str, given: dict[str, str], seed: int) -> None:
        self.sim = launch(KINDS[name], given, seed)
        self.framer = Framer(self.sim)
        self.told = self.framer.event_lines()

    def play(self, line: str) -> Iterator[str]:
        """What one line says."""
        sim = self.sim
        verb, _, rest = line.partition(" ")
        if verb == "show":
            yield from self.show(*rest.split())
            return
        done = len(sim.commands)
        try:
            if verb == "run":
                with sim.stops.enforced() as stopped:
                    sim.run_to(sim.now + parse_duration(rest))
                if stopped() and sim.stops.last:
                    yield f"stopped when {sim.stops.last.condition}"
            elif verb == "step":
                sim.run(events=int(rest))
            else:
                sim.apply(line)
        except CommandError as error:
            yield f"error: {error}"
        yield from (f"done: {command}" for command in sim.commands[done:])
        yield from self.news()
        if verb in ("run", "step"):
            yield f"now {format_duration(sim.now)}, {sim.events} events" + (f"; {sim.over}" if sim.over else "")

    def news(self) -> Iterator[str]:
        """What the narration says that it did not say before."""
        before, self.told = self.told, self.framer.event_lines()
        lines = [line for line in self.told if line not in before]
        yield from (f"{format_duration(line.time)}  {line.text}" for line in lines[:TOLD])
        if len(lines) > TOLD:
            yield f"… and {len(lines) - TOLD} more"

    def show(self, what: str, detail: str = "") -> Iterator[str]:
        sim = self.sim
        nothing = True
        for line in getattr(self, f"show_{what}")(sim, detail):
            nothing = False
            yield line.rstrip()
        if nothing:
            yield "none"

    def show_agents(self, sim: Simulation, _: str) -> Iterator[str]:
        for row in self.framer.agents().rows:
            yield f"{row.name:6} {row.role:9} {row.health:10} {row.state}"

    def show_clocks(self, sim: Simulation, _: str) -> Iterator[str]:
        for agent in sim.alive():
            pace = f", takes {agent.ctx.slowness / 1000:g} times as long" if agent.ctx.slowness != 1000 else ""
            yield f"{agent.name:6} shows {agent.ctx.now / 1e6:g}s at {sim.seconds:g}s{pace}"

    def show_commands(self, sim: Simulation, _: str) -> Iterator[str]:
        yield from sim.commands

    def show_cuts(self, sim: Simulation, _: str) -> Iterator[str]:
        if sim.network.cuts and (description := sim.reachability().describe(sim.names.__getitem__)):
            yield description

    def show_inspect(self, sim: Simulation, name: str) -> Iterator[str]:
        found = self.framer.inspect(sim.ids[name])
        for item in found.state:
            parts = f" ({', '.join(f'{part.name} {part.text}'.strip() for part in item.parts)})" if item.parts else ""
            yield f"{item.name}{' (durable)' if item.attribute in found.durable else ''}: {item.text}{parts}"
        if found.reach:
            yield found.reach

    def show_invariants(self, sim: Simulation, _: str) -> Iterator[str]:
        for one in sim.invariants():
            state = "holds" if one["holds"] else "broken" if one["kind"] == "safety" else "not yet"
            yield f"{state}  {one['name']} ({one['kind']})  {one['detail']}"

    def show_links(self, sim: Simulation, _: str) -> Iterator[str]:
        yield f"usually {sim.network.default_link}"
        for source, target in sorted(sim.network.links):
            yield f"{sim.names[source]} > {sim.names[target]} {sim.network.link_settings(source, target)}"

    def show_messages(self, sim: Simulation, _: str) -> Iterator[str]:
        names = sim.names
        messages = {event[1]: event[5] for event in sim.calendar}
        for one in self.framer.network().moving:
            way = f"{names[one.source]} > {names[one.target]}"
            lost = ", and will not arrive" if one.fate != "moving" else ""
            yield f"m{one.number}  {way}  {summary_of(messages[one.number])}  due at {format_duration(one.due)}{lost}"

    def show_metrics(self, sim: Simulation, _: str) -> Iterator[str]:
        yield from (f"{name} = {format_metric(value)}" for name, value in sim.metrics().items())
        yield ", ".join(f"{count} {name}" for name, count in sim.messages.items())

    def show_timers(self, sim: Simulation, _: str) -> Iterator[str]:
        for agent in sim.agents:
            for name, event in agent.ctx.timers.items():
                yield f"{agent.name:6} {summary_of(name)} at {format_duration(event[0])}"

    def show_trace(self, sim: Simulation, count: str) -> Iterator[str]:
        for event in sim.trace.events()[-int(count) :]:
            peer = f" from {event.peer}" if event.peer and event.peer != event.agent else ""
            cause = f"  (because of {event.cause})" if event.cause and not event.note else ""
            what = f"{event.kind} {event.agent}{peer} {event.summary}".replace("  ", " ")
            yield f"{event.index:4} {format_duration(event.time):>8}  {'note ' if event.note else ''}{what}{cause}"


class StoryPlayer:
    """Plays one case of a transcript of stories."""

    def __init__(self, name: str, given: dict[str, str], seed: int) -> None:
        self.driver = start_demo(name, seed, **given)
        self.sim = self.driver.sim

    def play(self, line: str) -> Iterator[str]:
        """Yield the lines of each stop that `line` leads to."""
        verb, _, rest = line.partition(" ")
        if verb == "explain":
            for told in tell(self.sim, rest or None):
                yield from stop_lines(told, "How it works")
            return
        if verb == "why":
            yield from answer_lines(Moment(self.driver.history), *rest.split())
            return
        for told, story, offer in self.arrivals(verb, rest):
            yield from stop_lines(told, f"{type(story).__name__}.{stage_of(story)}", offer)

    def arrivals(self, verb: str, rest: str) -> Iterator[Arrival]:
        sim, log = self.sim, self.sim.fault_log.stories
        if verb == "suggested":
            yield from press_through(self.driver, rest or None)
        elif verb == "run":
            yield from play_through(self.driver, (sim.now + parse_duration(rest)) / SECOND)
        else:
            count = log.count
            self.driver.apply(*read_script(f"{verb} {rest}", type(sim.scenario)))
            if log.count > count:
                yield Arrival(log.stops[-1], log.latest, "")


def stop_lines(told: ToldStop, source: str, offer: str = "") -> Iterator[str]:
    stop = told.stop
    facts = (format_duration(told.time), told.label, source, stop.tone != "plain" and stop.tone, offer and f"[{offer}]")
    yield "  ".join(filter(None, facts))
    yield f"  {stop.text}"
    if stop.brief not in ("", stop.text):
        yield f"  brief: {stop.brief}"


class ReasonPlayer:
    """Plays one case of a transcript of reasons."""

    def __init__(self, name: str, given: dict[str, str], seed: int) -> None:
        self.start = partial(history_of, name, seed, until=0, params=given)
        self.script: list[str] = []
        self.moment: Moment | None = None  # shared by the questions, because it runs the control

    @cached_property
    def history(self) -> History:
        return self.start(self.script)

    def play(self, line: str) -> Iterator[str]:
        """Yield the answer, if `line` is a question."""
        verb, *words = line.split()
        if verb == "at":
            assert "history" not in vars(self), f"“{line}” must come before the run advances"
            self.script.append(line)
        elif verb == "why":
            self.moment = self.moment or Moment(self.history)
            yield from answer_lines(self.moment, *words)
        else:
            self.moment = None
            run_until(self.history, self.goal(verb, *words))

    def goal(self, verb: str, value: str, count: str = "1") -> float | After | Callable[[Simulation], bool]:
        if verb == "run":
            return (self.history.sim.now + parse_duration(value)) / SECOND
        if verb == "step":
            last = self.history.sim.events + int(value)
            return lambda sim: sim.events == last
        assert verb == "until", f"a transcript of reasons has no input “{verb}”"
        return After(value, count=int(count))


def answer_lines(moment: Moment, subject: str = "", kind: str = "", number: str = "0") -> list[str]:
    """Return the question about `subject` and the points of its answer. The `number` 0 stands for the last line."""
    if subject == "line":
        asked = moment.note(kind, int(number) - 1)
    else:
        asked = moment.agent(subject) if subject else moment.status()
    assert not asked.has_failed, asked.text
    return [asked.question, *[f"  {point}" for point in asked.points]]


PLAYERS = {"scenario": Player, "demo": StoryPlayer, "reasons": ReasonPlayer}


def start_player(header: str) -> Player | StoryPlayer | ReasonPlayer:
    word, name, *settings = header.split()
    given = dict(setting.split("=", 1) for setting in settings)
    seed = int(given.pop("seed", "0"))
    return PLAYERS[word](name, given, seed)


def played(text: str) -> str:
    """A transcript as it would be written today."""
    player: Player | StoryPlayer | ReasonPlayer | None = None
    written = []
    for line in text.splitlines():
        if line.startswith("  "):
            continue  # what came out then
        written.append(line)
        if line.partition(" ")[0] in PLAYERS:
            player = start_player(line)
        elif line.startswith("> "):
            assert player is not None, "a transcript begins with its scenario"
            written += [f"  {one}" for one in player.play(line[2:])]
    return "\n".join(written) + "\n"


@pytest.mark.parametrize(
    "path",
    [
        *[pytest.param(path, id=name) for name, path in FILES.items()],
        *[pytest.param(path, id=name, marks=pytest.mark.integration) for name, path in COMMENTARY_FILES.items()],
    ],
)
def test_transcript(path: Path, request: pytest.FixtureRequest) -> None:
    text = path.read_text(encoding="utf-8")
    now = played(text)
    if request.config.getoption("--rewrite-transcripts"):
        path.write_text(now, encoding="utf-8")
    else:
        assert now == text


def entries() -> Iterator[tuple[type[Scenario], str, bool]]:
    """Each command of all transcripts: its scenario, its text, and whether it was carried out."""
    for path in FILES.values():
        lines = path.read_text(encoding="utf-8").splitlines()
        kind = KINDS[next(line for line in lines if line.startswith("scenario ")).split()[1]]
        for at, line in enumerate(lines):
            if line.startswith("> ") and line.split()[1] not in ("run", "step", "show"):
                said = list(takewhile(lambda one: one.startswith("  "), lines[at + 1 :]))
                yield kind, line[2:], not any(one.startswith("  error: ") for one in said)


def test_every_command_form_is_executed_in_some_transcript() -> None:
    forms = set()
    for kind, text, accepted in entries():
        timed = parse(text, {spec.name: spec for spec in kind.commands}) if accepted else None
        if timed is not None:
            forms.add((type(timed.command), getattr(timed.command, "name", "")))
    wanted = {type(timed.command) for usage in BUILTIN if (timed := parse(usage.example)) is not None}
    assert len(wanted) == len(BUILTIN) - 4, "`byzantine`, `heal`, `hold` and `stop` have two forms of one type each"
    assert wanted <= {form for form, _ in forms}
    assert {spec.name for spec in Gossip.commands} <= {name for _, name in forms}


def test_every_command_is_refused_in_some_transcript() -> None:
    refused = {text.split()[0] for _, text, accepted in entries() if not accepted}
    assert {usage.name for usage in BUILTIN} | {spec.name for spec in Gossip.commands} <= refused


@pytest.mark.integration
def test_a_transcript_is_deterministic() -> None:
    text = FILES["auction"].read_text(encoding="utf-8")
    assert played(text) == played(played(text))
