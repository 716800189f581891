"""Order the arrows of a sequence diagram, so that each lane has its agent's sends, arrivals and marks in their order.

A message usually ends beside the trunk of its send. If its receiver has an earlier event further right, the line
continues along the receiver's lane, and ends after that event. A message that a command delivered, or that arrives
after a column of marks, continues along the sender's lane instead, to a trunk with a label of its own.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from operator import attrgetter, itemgetter
from typing import NamedTuple

from engine.base.viewdata.main_view import SpaceTime, TimeMark
from engine.base.viewdata.passages import Passage

FAULTS = frozenset({"crash", "restart"})
"""The marks that are labelled above the lanes, like messages."""
_PENDING = frozenset({"moving", "held"})
_MAX_OPEN_PHASES = 6  # a send may join only this many of the latest phases
_ARRIVAL, _MARK, _SEND, _CRASH = range(4)  # their order within one event

Position = tuple[int, int]
"""The number of a phase, and of an arrow in that phase."""
_START: Position = (-1, 0)
_Event = tuple[tuple[int, int, int, int], list[Passage] | Passage | TimeMark]  # a sort key; a send, arrival or mark


class Head(NamedTuple):
    """The end of `messages` that have the same fate, and that came through the trunk of `arrow`."""

    arrow: Arrow
    messages: list[Passage]


@dataclass(slots=True, eq=False)
class Arrow:
    """A trunk: of a broadcast, of single messages to one receiver, or of messages that an earlier arrow has sent."""

    position: Position
    sent: list[Passage] = field(default_factory=list)  # the messages that start here
    routed: list[Passage] = field(default_factory=list)  # the messages that use this trunk
    ends: dict[int, list[Head | TimeMark]] = field(default_factory=dict)  # by row: the events that follow the trunk
    continuations: list[Arrow] = field(default_factory=list)


@dataclass(slots=True)
class DiagramPhase:
    """Arrows with one label, such as the prepare messages of all PBFT replicas, or else a column of marks."""

    time: int  # of its first event, in µs
    kind: str = ""
    label: str = ""
    until: int = 0  # when the last message of its first send is due, in µs
    arrows: list[Arrow] = field(default_factory=list)
    marks: list[TimeMark] = field(default_factory=list)


def order_phases(part: SpaceTime, messages: Sequence[Passage], row_of: Mapping[int, int]) -> list[DiagramPhase]:
    """Return the phases of `messages` and of the marks of `part`, from left to right."""
    if any(message.fate == "held" for message in messages):  # a message that was released is listed again
        released = {message.number for message in messages if message.fate != "held"}
        messages = [one for one in messages if one.fate != "held" or one.number not in released]
    order = _Order(part, row_of)
    for _, item in _events(messages, [mark for mark in part.marks if mark.agent in row_of], order.tags):
        if isinstance(item, Passage):
            order.add_arrival(item)
        elif isinstance(item, list):
            order.add_send(item)
        else:
            order.add_mark(item)
    order.add_pending([message for message in messages if message.fate in _PENDING])
    return order.phases


def _events(messages: Sequence[Passage], marks: Iterable[TimeMark], tags: Mapping[int, str]) -> list[_Event]:
    """Return the sends, arrivals and marks in the order in which they happened.

    Messages with different tags are different sends, so that an equivocation does not look like a broadcast.
    """
    sends: dict[tuple[int, int, int, str, str, str | None], list[Passage]] = {}
    events: list[_Event] = []
    for one in messages:
        sends.setdefault((one.source, one.sent, one.cause, one.kind, one.label, tags.get(one.number)), []).append(one)
        if one.fate not in _PENDING:
            # The clocks of real programs can disagree, so that a message seems to arrive before it is sent.
            time = (one.due, one.index) if one.due > one.sent else (one.sent, max(one.index, one.cause + 1))
            events.append(((*time, _ARRIVAL, 0), one))
    for send in sends.values():
        send.sort(key=attrgetter("number"))
        events.append(((send[0].sent, send[0].cause, _SEND, send[0].number), send))
    for mark in marks:  # one without an index follows the arrivals at its time
        causes = (one.index for one in messages if (one.target, one.due) == (mark.agent, mark.time))
        index = mark.index or max(causes, default=0)
        events.append(((mark.time, index, _CRASH if mark.meaning == "crash" else _MARK, 0), mark))
    return sorted(events, key=itemgetter(0))


class _Order:
    """Takes the events in their order, and puts each to the right of the previous event of its agent."""

    def __init__(self, part: SpaceTime, row_of: Mapping[int, int]) -> None:
        self.phases: list[DiagramPhase] = []
        self.tags = dict(part.tags)
        self._row_of = row_of
        self._shared_rows = {row for row, agents in Counter(row_of.values()).items() if agents > 1}
        self._manual_times = frozenset(part.manual_times)
        self._last: dict[int, Position] = {}  # by agent: the place of its latest event
        self._last_arrival: dict[int, Passage] = {}  # by agent
        self._last_send_phase: dict[int, int] = {}  # by agent
        self._phase_of_event: dict[int, int] = {}  # by the index of an arrival: the phase of its label
        self._origins: dict[int, Arrow] = {}  # by the `id` of a message

    def add_send(self, send: list[Passage]) -> None:
        first = send[0]
        last = self._last.get(first.source, _START)
        after = max(self._phase_of_event.get(first.cause, -1), self._last_send_phase.get(first.source, -1))
        open_phases = 1 if first.sent in self._manual_times else _MAX_OPEN_PHASES  # a schedule keeps its whole order
        phase = self._find_phase(first, max(last[0], after + 1, len(self.phases) - open_phases), first.sent)
        if phase is None:
            phase = self._open_phase(first, first.sent, max([message.due for message in send]))
        for arrow in self.phases[phase].arrows:
            if arrow.position > last and self._can_join(arrow, send):
                break
        else:
            arrow = self._add_arrow(phase)
        arrow.sent += send
        for message in send:
            self._origins[id(message)] = arrow
        self._last[first.source], self._last_send_phase[first.source] = arrow.position, phase

    def add_arrival(self, message: Passage) -> None:
        row, arrow = self._row_of[message.target], self._origins[id(message)]
        last = self._last.get(message.target, _START)
        if message.due in self._manual_times:
            if arrow.position <= last or self.phases[arrow.position[0]].time < message.due:
                arrow = self._continue(arrow, message, last)
        elif arrow.position < last and row not in self._shared_rows and not self.phases[last[0]].arrows:
            arrow = self._continue(arrow, message, last)
        place = arrow if arrow.position >= last or row in self._shared_rows else self._arrow_at(last)
        self._add_head(place, arrow, message)
        self._last[message.target] = max(last, place.position)
        self._last_arrival[message.target] = message
        if message.index:
            self._phase_of_event[message.index] = arrow.position[0]

    def add_mark(self, mark: TimeMark) -> None:
        row, cause = self._row_of[mark.agent], self._last_arrival.get(mark.agent)
        is_fault = mark.meaning in FAULTS
        is_reaction = cause is not None and cause.due == mark.time and mark.index in (0, cause.index)
        last = self._last.get(mark.agent)
        # Messages within a shared lane are not drawn, so its marks often have no visible cause.
        if last and (is_reaction or row in self._shared_rows) and not is_fault and self.phases[last[0]].arrows:
            ends = self._arrow_at(last).ends.setdefault(row, [])
            earlier = ends if row in self._shared_rows else ends[-1:]
            if not any(isinstance(end, TimeMark) and end.glyph == mark.glyph for end in earlier):
                ends.append(mark)
            return
        column = self.phases[-1].marks if self.phases else []
        if not column or (column[0].glyph, column[0].meaning) != (mark.glyph, mark.meaning):
            self.phases.append(DiagramPhase(mark.time, label=mark.meaning if is_fault else ""))
        self.phases[-1].marks.append(mark)
        self._last[mark.agent] = (len(self.phases) - 1, 0)

    def add_pending(self, messages: Iterable[Passage]) -> None:
        """Add the heads of `messages`, which are in flight or held. They are not events of their receivers."""
        for message in messages:
            arrow = self._origins[id(message)]
            self._add_head(arrow, arrow, message)

    def _can_join(self, arrow: Arrow, send: Sequence[Passage]) -> bool:
        """Return whether `send` has the same lane as all senders of `arrow`, or the same single receiver."""
        if not arrow.sent or self.tags.get(arrow.sent[0].number) != self.tags.get(send[0].number):
            return False
        row, target = self._row_of[send[0].source], send[0].target
        if row in self._shared_rows and all(self._row_of[one.source] == row for one in arrow.sent):
            return True
        return all(one.target == target and one.due not in self._manual_times for one in (*send, *arrow.sent))

    def _continue(self, origin: Arrow, message: Passage, last: Position) -> Arrow:
        """Return a trunk after `last` for `message`, which `origin` has sent."""
        phase = self._find_phase(message, len(self.phases) - 1, message.due)
        if phase is None or (message.due in self._manual_times and self.phases[phase].time < message.due):
            phase = self._open_phase(message, message.due, message.due)
        for arrow in origin.continuations:
            if arrow.position[0] == phase and arrow.position > last and arrow.routed[0].source == message.source:
                return arrow
        origin.continuations.append(self._add_arrow(phase))
        return origin.continuations[-1]

    def _add_head(self, place: Arrow, arrow: Arrow, message: Passage) -> None:
        """Route `message` through `arrow`, and end it after `place`. Messages that follow each other share a head."""
        arrow.routed.append(message)
        row = self._row_of[message.target]
        ends = place.ends.setdefault(row, [])
        for end in ends if row in self._shared_rows else ends[-1:]:
            if isinstance(end, Head) and end.arrow is arrow and end.messages[0].fate == message.fate:
                end.messages.append(message)
                return
        ends.append(Head(arrow, [message]))

    def _find_phase(self, message: Passage, earliest: int, time: int) -> int | None:
        """Return the first phase from `earliest` on that has the label of `message`, and lasts until `time` (µs)."""
        for number in range(max(0, earliest), len(self.phases)):
            phase = self.phases[number]
            if phase.kind == message.kind and phase.until >= time and phase.label == (message.label or message.kind):
                return number
        return None

    def _open_phase(self, message: Passage, time: int, until: int) -> int:
        self.phases.append(DiagramPhase(time, message.kind, message.label or message.kind, until))
        return len(self.phases) - 1

    def _add_arrow(self, phase: int) -> Arrow:
        arrows = self.phases[phase].arrows
        arrows.append(Arrow((phase, len(arrows))))
        return arrows[-1]

    def _arrow_at(self, position: Position) -> Arrow:
        return self.phases[position[0]].arrows[position[1]]
