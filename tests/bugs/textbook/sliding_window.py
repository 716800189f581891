"""A go-back-N sliding window (N. Stenning, Computer Networks 1976), with the flow control of TCP (RFC 9293).

Sequence numbers are unbounded, and both ends keep their positions in a crash.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

WINDOW = 4  # segments
MODULUS = 4096  # of the difference between two sequence numbers, with the bug old-ack-wraps


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.005
    latency_model: Annotated[Literal["constant", "uniform", "lognormal"], param("distribution of delays")] = "constant"
    segments: Annotated[int, param("number of segments", low=1, high=1000)] = 40
    bug: Annotated[Literal["none", "no-probe", "ignores-duplicate", "old-ack-wraps"], param("the bug")] = "none"


class Segment(Message):
    number: int


class Ack(Message):
    expected: int
    window: int


class Accepted(Note):
    number: int
    event_text = "{who} accepted segment {number}."


class Discarded(Note):
    number: int
    event_text = "{who} discarded its copies up to segment {number}."


class Sender(Agent):
    durable = ("base", "unsent", "edge")

    def __init__(self, params):
        self.bug, self.total, self.timeout = params.bug, params.segments, params.scaled(0.06)
        self.base = 0  # the first segment that is not acknowledged
        self.unsent = 0  # the first segment that was never sent
        self.edge = WINDOW  # the first segment for which the receiver has not announced room

    def on_start(self):
        self.on_timer("retransmit")

    def on_timer(self, name):
        # If the window is closed, one segment beyond it asks the receiver to announce it again.
        self.transmit(self.base, self.edge if self.bug == "no-probe" else max(self.edge, self.base + 1))
        self.restart_timer()

    def restart_timer(self):
        if self.base < self.total:
            self.ctx.set_timer("retransmit", self.timeout)
        else:
            self.ctx.cancel_timer("retransmit")

    def transmit(self, first, end):
        for number in range(first, min(end, self.total)):
            self.ctx.send(self.ctx.peers("receiver")[0], Segment(number))
            self.unsent = max(self.unsent, number + 1)

    def on_ack(self, sender, ack):
        advance = ack.expected - self.base
        if self.bug == "old-ack-wraps":
            advance = min(advance % MODULUS, self.unsent - self.base)
        if advance > 0:
            self.base += advance
            self.ctx.note(Discarded(self.base - 1))
            self.restart_timer()
        self.edge = max(self.edge, ack.expected + ack.window)
        self.transmit(self.unsent, self.edge)


class Receiver(Agent):
    durable = ("expected", "unread")

    def __init__(self, params):
        self.bug, self.pause = params.bug, params.scaled(0.04)
        self.expected = self.unread = 0

    def on_start(self):
        if self.unread:
            self.ctx.work("read", self.rng.below(self.pause))

    def on_segment(self, sender, segment):
        if segment.number < self.expected and self.bug == "ignores-duplicate":
            return
        if segment.number == self.expected and self.unread < WINDOW:
            self.expected += 1
            self.unread += 1
            self.ctx.note(Accepted(segment.number))
            if self.unread == 1:
                self.on_start()
        self.acknowledge()

    def on_timer(self, name):
        was_closed = self.unread == WINDOW
        self.unread = 0
        if was_closed:
            self.acknowledge()

    def acknowledge(self):
        self.ctx.send(self.ctx.peers("sender")[0], Ack(self.expected, WINDOW - self.unread))


class SlidingWindow(ScaledScenario):
    """A sender transfers numbered segments to a receiver with a small buffer."""

    name = "sliding-window"
    title = "Sliding window"
    goal = "every segment is acknowledged"
    Params = Params
    roles = (Role("sender", Sender, 1), Role("receiver", Receiver, 1))
    horizon = 15

    @safety(Accepted, Discarded)
    def no_loss(self, sim, noted, memory):
        """The sender discards only segments that the receiver has accepted."""
        number = noted.data.number
        if isinstance(noted.data, Accepted):
            memory["accepted"] = number
        return "" if number <= memory.get("accepted", -1) else f"segment {number} was discarded before it was accepted"

    @liveness
    def all_acknowledged(self, sim):
        """Every segment is eventually acknowledged."""
        return ", ".join(
            f"segment {one.base}" for one in sim.agents if isinstance(one, Sender) and one.base < one.total
        )
