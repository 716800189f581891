"""Export a run as a log with vector clocks, which ShiViz draws as a space-time diagram.

The first line is the regular expression that parses the log. The second line matches the heading of each execution if
the log has several branches, and is empty otherwise. Each entry then has two lines: the host and its clock, and a
description. Clocks count from the start of the time span.

The hosts are the agents and `commands`. An agent has an entry when it starts, receives a message or handles a timer,
and when a command or another agent affects it, as shown by a note about it or by a message that it sends. A command
precedes the entries that it causes. Sending has no entry of its own: a message carries the clock of the entry during
which it was sent, and the receiver merges that clock. A message for a frozen agent counts when it is delivered. Lost,
blocked and dropped messages have no entry.
"""

import re
from collections.abc import Iterable, Mapping
from typing import TextIO

from app.base.reports.plaintext import to_json
from app.runs.export.event_stream import DELIVERED
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import CHUNK_EVENTS, Progress, TimeSpan
from engine.base.duration import format_duration, seconds
from engine.base.plural import plural
from engine.base.printable import clean
from engine.protocols.clocks import VectorClock
from engine.runtime.events import CAUSE, KIND, NOBODY, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.trace.trace import Noted, TraceEvent
from engine.simulation import Simulation

PARSER = r"(?<host>\S*) (?<clock>{.*})\n(?<event>.*)"
"""ShiViz uses JavaScript's syntax for named groups. Python's would be `(?P<host>…`."""

DELIMITER = "=== (?<trace>.*) ==="
COMMANDS = "commands"
_HANDLED_KINDS = DELIVERED | {Kind.TIMER, Kind.START}  # Events that their target agent handles.

Step = tuple[int, int]
"""The index of an event and the id of an agent that acted in it. NOBODY stands for the `commands` host."""


def write_log(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Run to the end of the time span, write the log to `file`, and return a summary."""
    file.write(f"{PARSER}\n\n")
    log = _write_execution(file, span, request, progress)
    return f"{log.lines:,} events of {len(log.hosts):,} hosts"


def write_executions(file: TextIO, spans: Mapping[int, TimeSpan], request: ExportRequest, progress: Progress) -> str:
    """Write each of `spans` as an execution that is named after its branch number, and return a summary."""
    file.write(f"{PARSER}\n{DELIMITER}\n")
    lines = 0
    for done, (number, span) in enumerate(spans.items()):

        def report(share: float, text: str, done: int = done) -> None:
            progress((done + share) / len(spans), text)

        file.write(f"=== branch {number} ===\n")
        lines += _write_execution(file, span, request, report).lines
    return f"{plural(lines, 'event')} in {plural(len(spans), 'execution')}"


def _write_execution(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> ShivizLog:
    sim = span.sim
    since, until = request.time_span(span.end)
    log = ShivizLog(sim, file)
    if since:
        span.skip_to(since)
        log.skip_past_events()
    log.write_new_events()
    while span.run_events(until, CHUNK_EVENTS):
        log.write_new_events()
        progress(seconds(sim.now) / max(1e-6, seconds(until)), f"{seconds(sim.now):,.1f} s, {sim.events:,} events")
    return log


class ShivizLog:
    """Writes the log of a run. Call `write_new_events` at least every 4,096 events, the size of the trace."""

    def __init__(self, sim: Simulation, file: TextIO) -> None:
        self._sim = sim
        self._file = file
        self._last_event = -1  # The last event written; -1 until the setup is written.
        self._last_note = 0  # The serial number of the last note written.
        self._clocks: dict[str, VectorClock[str]] = {}  # The current clock of each host.
        self._carried_clocks: dict[Step, VectorClock[str]] = {}  # Clocks that messages in flight may carry.
        self._names: dict[int, str] = {}
        self.hosts: set[str] = set()
        self.lines = 0

    def skip_past_events(self) -> None:
        """Treat all events and notes so far as written."""
        self._last_event = self._sim.trace.total
        self._last_note = self._sim.trace.note_count

    def write_new_events(self) -> None:
        """Write the entries since the last call."""
        trace = self._sim.trace
        events: dict[int, Event] = {}
        notes: dict[Step, list[Noted]] = {}
        for index, serial, item in trace.raw_entries(max(1, trace.total - max(0, self._last_event))):
            if isinstance(item, Noted):
                if serial > self._last_note and item.agent != NOBODY:
                    notes.setdefault((index, item.agent), []).append(item)
            elif index > self._last_event:
                events[index] = item
        steps = [
            *notes,
            *self._sending_steps(events.values()),
            *(_handler_step(index, event) for index, event in events.items()),
        ]
        # The actor that handles an event comes before the agents that it affects.
        for step in sorted({step for step in steps if step is not None}, key=lambda step: self._sort_key(step, events)):
            self._write(step, events.get(step[0]), notes.get(step, []))
        self.skip_past_events()
        self._prune_clocks()

    def _sending_steps(self, executed: Iterable[Event]) -> Iterable[Step]:
        """Yield the (event, agent) pairs, not yet written, in which a message was sent or a timer was set."""
        for _, _, _, source, _, _, cause, _ in (*executed, *self._sim.calendar):
            if source != NOBODY and cause > self._last_event:
                yield cause, source

    def _sort_key(self, step: Step, events: dict[int, Event]) -> tuple[int, bool, int]:
        index, agent = step
        return index, index not in events or _handler_step(index, events[index]) != step, agent

    def _write(self, step: Step, event: Event | None, notes: list[Noted]) -> None:
        index, agent = step
        is_handler = event is not None and _handler_step(index, event) == step
        host = self._host_name(agent)
        clock = VectorClock(self._clocks.get(host, {}))
        if event is not None and is_handler and event[KIND] in DELIVERED:
            clock.merge(self._carried_clocks.get((event[CAUSE], event[SOURCE]), {}))
        elif event is not None and not is_handler:
            handler = _handler_step(index, event)
            clock.merge(self._carried_clocks.get(handler, {}) if handler else {})
        clock.tick(host)
        self._clocks[host] = self._carried_clocks[step] = clock
        trace = self._sim.trace
        parts = [_describe_event(trace.describe(index, event))] if event is not None and is_handler else []
        parts += [_describe_note(trace.describe_note(note)) for note in notes]
        if not parts:
            parts = ["set up" if event is None else "acts"]
        now = 0 if event is None else event[TIME]
        text = clean(" ".join(f"{format_duration(now)} {'; '.join(parts)}".split()))
        self._file.write(f"{host} {to_json(clock)}\n{text}\n")
        self.lines += 1

    def _host_name(self, agent: int) -> str:
        """Return the unique host name of `agent`, with whitespace replaced by underscores."""
        if agent not in self._names:
            name = COMMANDS if agent == NOBODY else re.sub(r"[\s\ufeff]+", "_", self._sim.names[agent])
            while name in self.hosts or (agent != NOBODY and name == COMMANDS):
                name += "_"
            self._names[agent] = name
            self.hosts.add(name)
        return self._names[agent]

    def _prune_clocks(self) -> None:
        """Drop the clocks that no message carries, whether in flight or held for a frozen agent."""
        queued = (event for events in self._sim.lifecycle.frozen_queues.values() for event in events)
        carried = {(event[CAUSE], event[SOURCE]) for event in (*self._sim.calendar, *queued)}
        self._carried_clocks = {step: clock for step, clock in self._carried_clocks.items() if step in carried}


def _handler_step(index: int, event: Event) -> Step | None:
    """Return the step of the agent or command that handles `event`, or None if no actor handles it."""
    if event[KIND] == Kind.COMMAND:
        return index, NOBODY
    return (index, event[TARGET]) if event[KIND] in _HANDLED_KINDS else None


def _describe_event(event: TraceEvent) -> str:
    peer = f" from {event.peer}" if event.peer and event.peer != event.agent else ""
    summary = f": {event.summary}" if event.summary else ""
    return f"{event.kind}{peer}{summary}"


def _describe_note(note: TraceEvent) -> str:
    return f"{note.kind} {note.summary}".strip()
