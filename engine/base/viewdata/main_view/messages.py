"""The data of views that follow messages: the sequence diagram, delivery attempts and the propagation of an update."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar, Self

from msgspec import Struct
from msgspec.structs import replace

from engine.base.tone import Health, Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.charts import Curve
from engine.base.viewdata.main_view.part import Explanation, MainViewPart
from engine.base.viewdata.passages import Cause, Passage

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder

FALSE_MESSAGE = "✗"
"""The tag of a message whose content is false. The tags of conflicting versions are the letters from A on."""


class TimeLane(Struct, frozen=True):
    """An agent's lane in a sequence diagram."""

    id: int
    name: str
    health: Health
    note: str = ""  # a status of one or two words, such as "view 1"
    tone: Tone = "dim"  # the tone of the note
    leads: bool = False
    down: int = -1  # when the agent went down, in µs; −1 while it is up
    group: int = 0  # the side of a partition that the agent is on
    outages: tuple[tuple[int, int], ...] = ()  # (start, end) of its earlier downtimes, in µs
    joined: int = -1  # when the agent joined, in µs; −1 if it was there at the start
    left: int = -1  # when the agent left, in µs; −1 while it is present


class TimeMark(Struct, frozen=True):
    """An event on an agent's lane. `meaning` explains its glyph in the legend."""

    time: int
    agent: int
    glyph: str
    tone: Tone = "plain"
    meaning: str = ""
    index: int = 0  # of its event, which orders it among the events at the same time


class WorkSpan(Struct, frozen=True):
    """A bar on an agent's lane for work from `start` to `end`, in µs. Work in progress ends now."""

    agent: int
    label: str
    start: int
    end: int
    cause: int = 0  # the index of the event that started it
    index: int = 0  # of the event that ended it; 0 while it is in progress
    is_done: bool = False


class Fold(Struct, frozen=True):
    """A period, in µs, in which the same exchanges were repeated. A diagram has only the last of each."""

    start: int
    end: int
    counts: tuple[tuple[int, int], ...]  # the number of each message that is drawn, and how many it stands for


class MessageKind(Struct, frozen=True):
    """The glyph and tone with which messages of one kind are drawn."""

    kind: str
    glyph: str = "●"
    tone: Tone = "accent"
    quiet: bool = False  # background traffic, such as heartbeats, which is hidden in favour of other messages


class SpaceTime(MainViewPart, frozen=True):
    """A sequence diagram: a lane per agent, time to the right, and an arrow per message or broadcast.

    A silence longer than half of `window` µs is marked. The selection key of a message has the form `message 17`, and
    that of an agent is its name.
    """

    title: str
    lanes: tuple[TimeLane, ...]
    passages: tuple[Passage, ...]  # the messages, oldest first
    marks: tuple[TimeMark, ...]
    kinds: tuple[MessageKind, ...]
    now: int
    window: int
    cut: int = -1  # when the current partition started, in µs; −1 if there is none
    agents: int = 0  # the number of agents in the run, which may exceed the number of lanes
    tags: tuple[tuple[int, str], ...] = ()  # (message number, tag) of each false or conflicting message
    label_gap: int = 1  # cells between the labels of messages; long labels need more
    work: tuple[WorkSpan, ...] = ()
    folds: tuple[Fold, ...] = ()  # oldest first
    is_compact: bool = False  # the part below it may have the free rows between its lanes
    leader_title: str = "leader"  # what the legend calls an agent that leads
    manual_times: tuple[int, ...] = ()  # when commands delivered messages, in µs; each such message has its own arrow

    row_field: ClassVar[str] = "lanes"
    shows_traffic: ClassVar[bool] = True
    guide: ClassVar[ChartGuide] = chart_guides.SEQUENCE_DIAGRAM

    def has_item(self, key: str) -> bool:
        """Return whether `key` is the key of a message."""
        return key.startswith("message ")

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the messages that led to the message `key`, and then that message."""
        passage = next((one for one in self.passages if f"message {one.number}" == key), None)
        if passage is None:
            return Explanation(event)
        before = [step for step in finder.steps_to(passage.cause) if step.number]
        return Explanation(event, [*before, _message_step(passage)])


class Hearing(Struct, frozen=True):
    """An agent's first receipt of an update."""

    agent: int
    name: str
    time: int  # when the update arrived, in µs
    teller: int = -1  # the sender; −1 if the update originated at this agent
    told: int = 0  # when the update was sent, in µs
    down: bool = False  # the agent is currently down or has left


class RingMember(Struct, frozen=True):
    """An agent in the ring beside a propagation curve."""

    agent: int
    name: str
    down: bool = False
    group: int = 0  # the side of a partition that the agent is on
    frozen: bool = False


class Spread(MainViewPart, frozen=True):
    """The propagation of an update: the share of informed agents over time and, with `members`, a ring of agents."""

    title: str
    hearings: tuple[Hearing, ...]  # sorted by time
    agents: int  # the total number of agents to inform
    now: int
    theory: Curve | None = None  # the predicted share of informed agents over time in seconds
    cuts: tuple[tuple[int, int], ...] = ()  # (start, end) of each partition, in µs; the end is −1 while it lasts
    members: tuple[RingMember, ...] = ()
    fade_time: int = 0  # how long the trail of an infection remains, in µs; by default as long as any other
    other: Spread | None = None  # not drawn, but covered by the time axis; set when two runs are compared
    messages: tuple[Passage, ...] = ()  # the latest ones and those in flight, which move in the ring
    infecting: frozenset[int] = frozenset()  # the numbers of those in flight that will inform their receivers

    @property
    def draws_network(self) -> bool:
        return bool(self.members)

    def with_axes_of(self, other: Self) -> Self:
        return replace(self, other=other)

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the path by which the update reached the agent named `key`, from its origin."""
        by_agent = {receipt.agent: receipt for receipt in self.hearings}
        receipt = next((receipt for receipt in self.hearings if receipt.name == key), None)
        steps: list[Cause] = []
        while receipt is not None and len(steps) < len(by_agent):
            way = (receipt.teller, receipt.agent) if receipt.teller >= 0 else (receipt.agent,)
            steps.append(Cause(receipt.time, way, receipt.told, finder.event_at(receipt.time, receipt.agent)))
            receipt = by_agent.get(receipt.teller)
        return Explanation(event, steps[::-1])

    def without_theory(self) -> Self:
        """Return the view without its predicted curve."""
        return replace(self, theory=None)


class Stay(Struct, frozen=True):
    """A labelled time interval in µs. `end` is −1 while it lasts."""

    start: int
    end: int = -1
    text: str = ""
    tone: Tone = "dim"
    agent: int = -1  # the agent whose colour it has; −1 to use the tone


class Journey(Struct, frozen=True):
    """The delivery of one message: its attempts, their acks, and its processing after delivery."""

    key: str  # the selection key
    source: int  # the sender's id
    sender: str
    receiver: str
    begun: int  # the time of the first attempt, in µs
    passages: tuple[Passage, ...]  # oldest first; those from `source` are attempts, and the others are acks
    outcome: str  # two or three words, such as "delivered twice"
    why: str = ""  # the reason for the outcome, such as "ack lost"
    tone: Tone = "plain"
    kept: Stay | None = None  # the interval in which the sender awaits an ack and would retry
    stays: tuple[Stay, ...] = ()  # the intervals spent at the receiver and at the agents that it forwards to


class Share(Struct, frozen=True):
    """The number of items with one outcome, and the label and glyph of that outcome."""

    text: str
    count: int
    tone: Tone
    glyph: str


class Journeys(MainViewPart, frozen=True):
    """Message deliveries from the first attempt to the last ack, each with a sender's and a receiver's line."""

    title: str
    journeys: tuple[Journey, ...]  # the most important first
    shares: tuple[Share, ...]  # the outcomes of all messages in the run
    now: int
    window: int  # the most time shown after a first attempt, in µs
    outages: tuple[Stay, ...] = ()
    longest: int = 0  # the longest recent delivery in µs, which keeps the axis steady after it scrolls out of view

    row_field: ClassVar[str] = "journeys"

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the attempts and acks of the delivery `key`."""
        passages = [passage for journey in self.journeys if journey.key == key for passage in journey.passages]
        return Explanation(event, [_message_step(passage) for passage in passages])


def _message_step(one: Passage) -> Cause:
    return Cause(one.due, (one.source, one.target), one.sent, one.index, one.number, label=one.label or one.kind)
