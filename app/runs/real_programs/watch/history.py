"""Keeps the history of a long session within its limit, by starting a new run from a snapshot."""

from collections import deque
from collections.abc import Iterator, Sequence
from gc import collect
from typing import Any, Literal

import msgspec
from msgspec.structs import replace

from app.base.config.watch_limits import HistoryBudget
from app.base.reports.plaintext import print_error
from app.runs.real_programs.realtime.run import RealTimeRun, Source
from engine.base.commands.vocabulary import Duration, ScenarioCommand, ScheduledCommand
from engine.base.errors import CommandError
from engine.base.plural import plural
from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.declarations.notes import AnomalyNote
from engine.runtime.trace.trace import Noted
from scenarios.real_programs.blind_spots import MAX_BLIND_SPOTS, BlindSpot
from scenarios.real_programs.continuation.scenario import RestorableScenario, omitted_rows
from scenarios.real_programs.continuation.state import capture

MAX_FINDINGS = 500
MAX_OPEN_ROWS = 1_000  # that are kept although they are old
MAX_ROW_MESSAGES = 200  # a stream may last for the whole session
ROWS_PER_COMMAND = 50


class WatchSource(Source):
    """The base of the sources of `watch`. A subclass counts its commands in `budget`."""

    ended_label = "watch ended"

    def __init__(self, budget: HistoryBudget | None = None) -> None:
        self.budget = budget or HistoryBudget()
        self._findings: deque[Noted] = deque(maxlen=MAX_FINDINGS)
        self._finding_count = 0
        self._blind_spots: set[BlindSpot] = set()
        self._run: RealTimeRun

    async def open(self, run: RealTimeRun) -> None:
        self._run = run

    def on_note(self, note: Noted) -> None:
        if isinstance(note.data, AnomalyNote):
            self._findings.append(note)
            self._finding_count += 1

    def report_blind_spot(self, spot: BlindSpot) -> None:
        """Record the redacted `spot` once, and print it on standard error unless the screen is open."""
        if spot in self._blind_spots or len(self._blind_spots) >= MAX_BLIND_SPOTS or not self._run.is_live:
            return
        self._blind_spots.add(spot)
        self._run.submit([spot.as_command()])
        if self._run.is_headless:
            print_error(f"warning: {spot}")

    def on_tick(self) -> None:
        recorder = self._run.recorder
        is_full = self.budget.is_spent or (recorder is not None and recorder.is_nearly_full)
        if not (is_full and self._run.is_live):
            return
        self.budget.renew()
        try:
            self._run.start_over(self.snapshot("dropped" if recorder is None or recorder.file.is_stream else "saved"))
        except CommandError as error:  # `edit` can give a message in flight a field of any type
            reason = error.message.rpartition("the snapshot is invalid: ")[2]
            self._run.submit([ScenarioCommand("warning", (f"the history cannot be dropped yet: {reason:.200}",))])
        collect()  # The old run is a reference cycle, which would stay until the next one had grown beside it.

    def snapshot(self, fate: Literal["dropped", "saved", "skipped"]) -> list[ScheduledCommand]:
        """Return the commands that bring a new run to the present, with the newest rows and findings."""
        sim = self._run.sim
        assert isinstance(sim.scenario, RestorableScenario)
        rows = list(self._newest_rows(sim.calls.rows))[::-1]
        omitted = omitted_rows(sim) + len(sim.calls) - len(rows)
        commands = [(1, ScenarioCommand("history", (fate, Duration(sim.now), omitted)))]
        for note in self._findings:
            commands.append(
                (note.time, ScenarioCommand("finding", (sim.names[note.agent], note.kind, _json(note.data))))
            )
        for first in range(0, len(rows), ROWS_PER_COMMAND):
            commands.append(
                (sim.now, ScenarioCommand("rows", (f"[{','.join(rows[first : first + ROWS_PER_COMMAND])}]",)))
            )
        commands.append((sim.now, ScenarioCommand("warning", (self._describe_loss(fate, omitted),))))
        commands.append((sim.now, ScenarioCommand("snapshot", (_json(capture(sim, sim.scenario.message_type)),))))
        return _at_distinct_times(commands, sim.now)

    def _newest_rows(self, rows: Sequence[CallRow]) -> Iterator[str]:
        """Yield the rows that fit in a snapshot as JSON, newest first. Older calls that are open follow them."""
        free_rows, free_chars = self.budget.kept_rows, self.budget.kept_chars
        free_open_rows = MAX_OPEN_ROWS
        for row in reversed(rows):
            if free_rows > 0 and free_chars > 0:
                free_rows -= 1
            elif row.end is None and free_open_rows and free_chars > -self.budget.kept_chars:
                free_open_rows -= 1
            else:
                continue
            text = _json(replace(row, event=0, messages=_newest_messages(row.messages)))
            free_chars -= len(text)
            yield text

    def _describe_loss(self, fate: str, rows: int) -> str:
        counts = {"older row": rows, "older finding": self._finding_count - len(self._findings)}
        details = " and ".join([plural(count, noun) for noun, count in counts.items() if count])
        subject = f"the earlier history, with {details}," if details else "the earlier history"
        if fate == "skipped":
            return f"{subject} is not loaded; watch attach --all loads all that the relay has"
        if fate == "saved":
            return f"{subject} is in the numbered files of the recording; metrics cover the whole session"
        return f"{subject} was dropped at the history limit; metrics cover the whole session"


def _json(value: Any) -> str:
    return msgspec.json.encode(value).decode()


def _newest_messages(messages: tuple[CallMessage, ...]) -> tuple[CallMessage, ...]:
    """Return the request, the start of the response and the newest messages of a call."""
    if len(messages) <= MAX_ROW_MESSAGES:
        return messages
    gap = CallMessage("Earlier messages", messages[2].time, note="omitted from the history", tone="warn")
    return (*messages[:2], gap, *messages[3 - MAX_ROW_MESSAGES :])


def _at_distinct_times(commands: Sequence[tuple[int, ScenarioCommand]], end: int) -> list[ScheduledCommand]:
    """Give each command a microsecond of its own, near its time and not after `end`."""
    scheduled, previous = [], 0
    for position, (time, command) in enumerate(commands, 1):
        previous = min(max(time, previous + 1), end - (len(commands) - position))
        scheduled.append(ScheduledCommand(command, previous))
    return scheduled
