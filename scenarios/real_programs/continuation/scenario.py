"""The commands that start a run from a snapshot, and the texts that say what the run lacks."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import ClassVar

import msgspec

from engine.base.duration import brief_duration
from engine.base.errors import CommandError
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import CallRow
from engine.base.viewdata.panes import Headline
from engine.declarations.counters import Gauge
from engine.declarations.decorators import arg, command
from engine.declarations.describe import kind_of_type
from engine.declarations.notes import AnomalyNote
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.real_programs.continuation.state import Snapshot, restore

START = Gauge("history start")
OMITTED_ROWS = Gauge("omitted rows")
IS_SKIPPED = Gauge("history is skipped")
IS_SAVED = Gauge("history is saved")


class RestorableScenario(Scenario):
    """A scenario whose agents are all `RestorableAgent`s. A subclass adds its own commands to `external_commands`."""

    external_commands = frozenset({"history", "finding", "rows", "snapshot", "warning"})
    anomaly_types: ClassVar[tuple[type[AnomalyNote], ...]] = ()
    message_type: ClassVar[type | None] = None
    """The type of all messages, if they carry real traffic."""

    @command(
        "history dropped 90s 30000",
        fate=arg("word", "whether the history is gone, in other files or in the relay", "dropped", "saved", "skipped"),
        until=arg("duration", "the time of the snapshot"),
        rows=arg("int", "the number of rows that are missing"),
    )
    def history(self, sim: Simulation, fate: str, until: int, rows: int) -> None:
        """Record that the run lacks the start of its session."""
        START.set(sim, until)
        OMITTED_ROWS.set(sim, rows)
        IS_SKIPPED.set(sim, fate == "skipped")
        IS_SAVED.set(sim, fate == "saved")

    @command(
        'finding client no-reply {"subject":"ping","number":1,"reason":"within 10s"}',
        agent=arg("agent", "the agent that reported it"),
        kind=arg("word", "its type"),
        data=arg("text", "its evidence, as JSON"),
    )
    def finding(self, sim: Simulation, agent: int, kind: str, data: str) -> None:
        """Repeat an anomaly from before the snapshot."""
        note_type = next((one for one in self.anomaly_types if kind_of_type(one) == kind), None)
        if note_type is None:
            raise CommandError(f"{self.name} has no finding of the type {kind!r}")
        with _reading("finding"):
            sim.note(agent, msgspec.json.decode(data, type=note_type))

    @command("rows []", data=arg("text", "the rows, as JSON"))
    def rows(self, sim: Simulation, data: str) -> None:
        """Restore rows of the list of calls."""
        with _reading("list of rows"):
            for row in msgspec.json.decode(data, type=list[CallRow]):
                sim.calls.add(row)

    @command('warning "the history was dropped"', text=arg("text", "the message"))
    def warning(self, sim: Simulation, text: str) -> None:
        """Record a warning about the history."""
        sim.warn(text)

    @command("snapshot {}", data=arg("text", "the state, as JSON"))
    def snapshot(self, sim: Simulation, data: str) -> None:
        """Restore the agents, the faults, the messages in flight and the metrics."""
        with _reading("snapshot"):
            restore(sim, msgspec.json.decode(data, type=Snapshot), self.message_type)

    def headlines(self, sim: Simulation) -> Iterable[Headline]:
        if sim.now < (start := history_start(sim)):
            yield Headline((f"The history starts at {brief_duration(start)}",), "warn", 59, answer="end")


def history_start(sim: Simulation) -> int:
    """Return the time in µs of the snapshot from which the run starts, or 0."""
    return int(START.value(sim, 0))


def omitted_rows(sim: Simulation) -> int:
    """Return the number of the session's rows that the run lacks."""
    return int(OMITTED_ROWS.value(sim, 0))


def history_notes(sim: Simulation) -> tuple[tuple[str, Tone], ...]:
    """Return the line of the main view that says what the run lacks, if anything."""
    if START.value(sim, None) is None:
        return ()
    rows = omitted_rows(sim)
    missing = plural(rows, "older row") if rows else f"History before {brief_duration(history_start(sim))}"
    is_skipped, is_saved = IS_SKIPPED.value(sim, False), IS_SAVED.value(sim, False)
    fate = "not loaded; see attach --all" if is_skipped else "in earlier files" if is_saved else "dropped"
    return ((f"! {missing} {fate}", "warn"),)


@contextmanager
def _reading(subject: str) -> Iterator[None]:
    try:
        yield
    except msgspec.DecodeError as error:
        raise CommandError(f"the {subject} is invalid: {error}") from None
