"""Builds the Messages pane's sequence diagram from the trace and the messages in flight."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from heapq import nsmallest
from itertools import islice
from operator import itemgetter
from typing import TYPE_CHECKING

from engine.base.commands.vocabulary import Command, DeliverMatching, DeliverMessage
from engine.base.duration import NEVER
from engine.base.tone import Tone
from engine.base.viewdata.panes import SequenceArrow, SequenceItem, SequenceLane, SequenceMark, SequenceView
from engine.base.viewdata.passages import Fate
from engine.declarations.labels import label_of
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, NOBODY, SOURCE, TARGET, Event, Kind
from engine.runtime.observers.fault_kinds import DOWN_KINDS
from engine.runtime.trace.ring import CAPACITY
from engine.runtime.trace.trace import Noted, Trace, TraceEvent, event_label
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.messages.log import engine_label, format_event, repeats_command
from engine.views.summaries import Summary

if TYPE_CHECKING:
    from engine.simulation import Simulation

ITEMS = 400  # events and notes in one view
MAX_IN_FLIGHT = 12  # messages in flight in one view
MAX_SEARCHED = 2_000  # pending events that are searched for messages in flight
LANES = 24  # agents in one view
RECENT_EVENTS = 512  # the latest events, which rank the agents first
EVERYONE = -1  # the agent of a mark that concerns all

_FATES: dict[int, Fate] = {Kind.LOST: "lost", Kind.CUT: "cut", Kind.DROPPED: "dropped", Kind.HELD: "held"}
_MARKS = frozenset({Kind.TIMER, Kind.START, Kind.COMMAND})
_BAD = frozenset({"crash", "failed", "broken", "partition", "refused", "byzantine"})


def sequence(sim: Simulation, agent: int | None = None, only: str = "") -> SequenceView:
    """Return the sequence diagram around `agent`, for the agents whose names contain `only`.

    The lanes are `agent`, then its most frequent recent partners, then the busiest agents. The diagram shows all events
    of `agent` (with `only`, of every lane) and the messages between the other lanes.
    """
    trace = sim.trace
    candidates = [a for a in sim.present() if only.casefold() in sim.names[a].casefold()]
    ranked = _rank_lanes(trace, candidates, agent)
    chosen = frozenset(ranked if only else [lane for lane in ranked[:1] if lane == agent])
    items = _latest_entries(sim, frozenset(ranked), chosen)
    down, born, since = _downtimes(trace.notes, ranked, sim)
    shown: list[SequenceItem] = []
    for index, entry in items:
        if isinstance(entry, Noted):
            shown.append(_sequence_mark(sim, trace.describe_note(entry), entry.serial))
        elif entry[KIND] in _MARKS:
            shown.append(_sequence_mark(sim, trace.describe(index, entry)))
        else:
            shown.append(_message_arrow(sim, index, entry, since))
    return SequenceView(
        lanes=tuple([SequenceLane(a, sim.names[a], sim.health(a), tuple(down[a]), born.get(a, 0)) for a in ranked]),
        items=(*shown, *_in_flight_arrows(sim, frozenset(ranked), chosen)),
        chosen=tuple(sorted(chosen)),
        agents=len(candidates),
        total=trace.total,
        now=sim.now,
        only=only,
    )


def sequence_of(sim: Simulation, chain: Sequence[TraceEvent], times: frozenset[int] = frozenset()) -> SequenceView:
    """Return a sequence diagram of only the events in `chain`, with a lane for each agent involved.

    The integers in `times` are shown as times.
    """
    names, present = sim.names, frozenset(sim.present())
    involved = sorted({a for e in chain for a in (e.agent_id, e.peer_id) if a < len(names)})
    down, born, since = _downtimes(sim.trace.notes, involved, sim)
    items: list[SequenceItem] = []
    for event in chain:
        if not event.is_message:
            items.append(_sequence_mark(sim, event, times=times))
        else:
            fate: Fate = _FATES.get(Kind[event.kind.upper()], "arrived")
            items.append(
                SequenceArrow(
                    index=event.index,
                    time=event.time,
                    number=event.number,
                    source=event.peer_id,
                    target=event.agent_id,
                    sender=event.peer,
                    receiver=event.agent,
                    label=label_of(event.transmitted),
                    summary=Summary(event.transmitted, ValueFormatter.for_agent(sim, event.agent_id, times=times)),
                    sent=event.sent,
                    cause=event.cause,
                    fate=fate,
                    reason=hold_reason(sim, fate, event.number)
                    or describe_fate(fate, event.agent, since.get(event.agent_id)),
                )
            )
    return SequenceView(
        lanes=tuple(
            [
                SequenceLane(a, names[a], sim.health(a), tuple(down[a]), born.get(a, 0), a not in present)
                for a in involved
            ]
        ),
        items=tuple(items),
        chosen=tuple(involved),
        agents=len(involved),
        total=sim.trace.total,
        now=sim.now,
    )


def hold_reason(sim: Simulation, fate: str, number: int) -> str:
    """Explain why the event `number` has this `fate`, if the `hold` command is the cause. Otherwise return ""."""
    return "held by a command" if fate == "held" and number in sim.holds.recently_held else ""


def describe_fate(fate: Fate, receiver: str, down_since: int | None = None) -> str:
    """Explain why a message with this `fate` was not delivered.

    `down_since` is the time (µs) at which the receiver went down.
    """
    match fate:
        case "lost":
            return "lost on the link"
        case "cut":
            return "blocked by a partition"
        case "held":
            return f"{receiver} is frozen, so it is queued"
        case "dropped" if down_since is not None:
            return f"{receiver} is down since {down_since / 1_000_000:,.1f}s"
        case "dropped":
            return f"{receiver} dropped it"
        case _:
            return ""


def _sequence_mark(
    sim: Simulation, event: TraceEvent, serial: int = 0, times: frozenset[int] = frozenset()
) -> SequenceMark:
    """Return the mark for a timer, a start, a command or a note."""
    tone: Tone = "dim"
    if event.note:
        tone = "bad" if event.kind in _BAD else "accent"
    elif event.kind == "command":
        tone = "accent"
    is_global = event.agent_id == NOBODY
    return SequenceMark(
        index=event.index,
        serial=serial,
        time=event.time,
        agent=EVERYONE if is_global else event.agent_id,
        who=event.agent,
        kind=engine_label(event_label(event)),
        text=format_event(sim, event, times),
        cause=event.cause,
        tone=tone,
    )


def _rank_lanes(trace: Trace, candidates: list[int], agent: int | None) -> list[int]:
    """Return the ids that get a lane, most relevant first."""
    ring = list(trace.ring)
    lately, ever = _count_messages_by_peer(ring[-RECENT_EVENTS:], agent), _count_messages_by_peer(ring, agent)
    busy = Counter([event[TARGET] for event in ring]) if len(candidates) > LANES else Counter[int]()
    return nsmallest(LANES, candidates, key=lambda a: (a != agent, -lately[a], -ever[a], -busy[a], a))


def _count_messages_by_peer(events: Iterable[Event], agent: int | None) -> Counter[int]:
    """Count the messages among `events` that `agent` exchanged with each other agent."""
    return Counter(
        [e[SOURCE] if e[TARGET] == agent else e[TARGET] for e in events if e[TARGET] == agent or e[SOURCE] == agent]
    )


def _latest_entries(sim: Simulation, lanes: frozenset[int], chosen: frozenset[int]) -> list[tuple[int, Event | Noted]]:
    """Return the latest events and notes to show, oldest first."""
    trace = sim.trace
    ring, total = trace.ring, trace.total
    earliest = max(1, total - CAPACITY + 1)
    entries: list[tuple[int, int, Event | Noted]] = []
    for index, event in ring.newest(total - earliest + 1):
        target, source = event[TARGET], event[SOURCE]
        if target in lanes:
            shown = target in chosen or source in lanes or event[KIND] in _MARKS
        else:
            shown = source in chosen or (event[KIND] == Kind.COMMAND and not _delivers_now(event[MESSAGE]))
        if shown:
            entries.append((index, 0, event))
            if len(entries) == ITEMS:
                break
    first = entries[-1][0] if len(entries) == ITEMS else 0
    for note in reversed(trace.notes):
        if note.index < first:
            break
        if (note.agent in lanes or note.agent == NOBODY) and not repeats_command(note):
            entries.append((note.index, note.serial, note))
    entries.sort(key=itemgetter(0, 1))
    return [(index, entry) for index, _, entry in entries[-ITEMS:]]


def _delivers_now(command: Command) -> bool:
    """Return whether `command` delivers a message at once. It needs no row, since the message has its arrow."""
    return isinstance(command, (DeliverMatching, DeliverMessage)) and not command.delay


def _downtimes(
    notes: Iterable[Noted], agents: Collection[int], sim: Simulation
) -> tuple[dict[int, list[tuple[int, int]]], dict[int, int], dict[int, int]]:
    """Return three mappings by agent: its downtimes as event indices, the event at which it joined, and the time of its
    last crash.
    """
    down: dict[int, list[tuple[int, int]]] = {agent: [] for agent in agents}
    born: dict[int, int] = {}
    left: dict[int, int] = {}
    for note in notes:
        if note.kind == "join" and note.agent in down:
            born[note.agent] = note.index
        elif note.kind == "leave":
            left[note.agent] = note.index
    since = dict(sim.lifecycle.departures)
    for span in sim.fault_log.spans.between(0, sim.now, *DOWN_KINDS):
        since[span.target] = max(span.start.time, since.get(span.target, 0))
        if span.target in down:
            down[span.target].append((span.start.event, span.end.event if span.end else 0))
    for agent in down.keys() & sim.lifecycle.departures.keys():
        down[agent].append((left.get(agent, 0), 0))
    return down, born, since


def _message_arrow(sim: Simulation, index: int, event: Event, since: dict[int, int]) -> SequenceArrow:
    time, number, target, source, kind, message, cause, sent = event
    names = sim.names
    receiver = names[target] if target < len(names) else str(target)
    fate: Fate = "moving" if not index else _FATES.get(kind, "arrived")
    down_since = since.get(target)
    has_left = fate == "dropped" and sim.lifecycle.departures.get(target, NEVER) <= time
    return SequenceArrow(
        index=index,
        time=time,
        number=number,
        source=source,
        target=target,
        sender=names[source] if source < len(names) else "",
        receiver=receiver,
        label=label_of(message),
        summary=Summary.of(sim, message, target),
        sent=sent,
        cause=cause or None,
        fate=fate,
        reason=hold_reason(sim, fate, number)
        or (f"{receiver} has left" if has_left else "")
        or describe_fate(fate, receiver, down_since if down_since is not None and down_since <= time else None),
    )


def _in_flight_arrows(sim: Simulation, lanes: frozenset[int], chosen: frozenset[int]) -> list[SequenceArrow]:
    arrows: list[SequenceArrow] = []
    for event in islice(sim.calendar, MAX_SEARCHED):
        target, source = event[TARGET], event[SOURCE]
        if event[KIND] in IN_FLIGHT and (
            (target in lanes and source in lanes) or ((target in chosen or source in chosen) and source != target)
        ):
            arrows.append(_message_arrow(sim, 0, event, {}))
            if len(arrows) == MAX_IN_FLIGHT:
                break
    return arrows
