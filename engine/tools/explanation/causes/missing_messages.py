"""Finds the messages that an agent lacked because of a fault, by comparing the run with a replay that repairs it."""

from collections import Counter
from collections.abc import Mapping

from engine.base.commands.vocabulary import Hold
from engine.runtime.events import CAUSE, KIND, SENT, SOURCE, TARGET, TIME, Event
from engine.runtime.execution.matching import ARRIVING
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.causes.likeness import TargetNote
from engine.tools.explanation.causes.recorded_messages import (
    MissingMessage,
    RecordedMessages,
    any_mentions,
    is_in_effect,
    route_of,
)
from engine.tools.explanation.shared.disturbances import Verb
from engine.tools.explanation.shared.faults import RecordedFault
from engine.tools.explanation.shared.message_fates import is_between_agents

_SILENCING = frozenset({FaultKind.CRASH, FaultKind.FREEZE, FaultKind.DEPARTURE, FaultKind.BYZANTINE})


def missing_messages(
    target: TargetNote, fault: RecordedFault, repaired_at: int, run: RecordedMessages, replay: Mapping[int, Event]
) -> list[MissingMessage]:
    """Return the messages that `fault` prevented in the `run`, the likeliest cause of the `target` first.

    `replay` has the events, by index, of a replay that lacks the fault from `repaired_at` (µs) on. Only its messages
    that concern the author of the target count. They show two kinds of missing message:

    - The fault withheld a message in the run, and the replay delivers one of that type on that link.
    - In the replay, an agent sends a message that it could not send in the run, because it was down or silent.
    """
    note = target.note

    def mentions_item(event: Event) -> bool:
        return any_mentions([event], target.items)

    delivered = _concerning_author(note, replay)
    deliveries_by_route = Counter(map(route_of, delivered))
    routes_of_items = {route_of(event) for event in delivered if mentions_item(event)}
    withheld = [
        _with_fate_of_fault(message, fault)
        for message in reversed(run.withheld.get(fault.start_event, ()))
        if message.event[TIME] >= repaired_at and route_of(message.event) in deliveries_by_route
    ]
    silenced = {span.agent: span for span in fault.spans if span.kind in _SILENCING}
    unsent = [
        MissingMessage(event, "unsent")
        for event in delivered
        if (span := silenced.get(event[SOURCE])) and is_in_effect(span, event[SENT]) and event[SENT] < note.time
        if span.kind is not FaultKind.BYZANTINE or run.last_sent.get(route_of(event), -1) < span.start.time
    ]
    missing = [
        message._replace(is_about_item=route_of(message.event) in routes_of_items and mentions_item(message.event))
        for message in (*withheld, *unsent)
    ]

    def rank(message: MissingMessage) -> tuple[bool, bool, bool, bool, int]:
        """Prefer the agents that the note names, then its items, then its author, and then frequent messages."""
        event = message.event
        ends = {event[SOURCE], event[TARGET]}
        return (
            not target.named_agents <= {note.agent, *ends},
            not message.is_about_item,
            note.agent not in ends,
            event[TARGET] != note.agent,
            -deliveries_by_route[route_of(event)],
        )

    return sorted(missing, key=rank)


def _with_fate_of_fault(message: MissingMessage, fault: RecordedFault) -> MissingMessage:
    """Return `message` with the fate that `fault` gives to messages.

    A message that waited for a thaw is recorded as delayed when it arrives. Its link was not slow, so it is "queued".
    """
    if isinstance(fault.command, Hold):
        return message._replace(fate="held")
    fates: dict[FaultKind, Verb] = {FaultKind.FREEZE: "queued", FaultKind.BYZANTINE: "intercepted"}
    return message._replace(fate=fates.get(fault.kind, message.fate))


def _concerning_author(note: Noted, events: Mapping[int, Event]) -> list[Event]:
    """Return the delivered messages that concern the author of `note`, newest first.

    These are the messages that it sent, those that it received by the time of the note, and the causes of the latter.
    """
    found: list[Event] = []
    causes: set[int] = set()
    for index, event in reversed(list(events.items())):  # so that each effect is seen before its cause
        if event[KIND] in ARRIVING and is_between_agents(event):
            if event[SOURCE] == note.agent:
                found.append(event)
            elif index in causes or (event[TARGET] == note.agent and event[TIME] <= note.time):
                found.append(event)
                causes.add(event[CAUSE])
    return found
