"""SWIM's failure detector (A. Das, I. Gupta and A. Motivala, DSN 2002).

Round robin walks the members with a random start and stride, instead of shuffling a list as SWIM does.
"""

from math import gcd
from typing import Any

from msgspec import Struct

from engine.base.streams import Stream
from engine.declarations.display import AgentDisplay, Field
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.messages import Ack, Ping, PingReq, Update
from scenarios.membership.protocol.params import ROUND_TRIPS_PER_PERIOD, MembershipParams


class Probe(Struct):
    """A probe that has no ack yet."""

    target: Update  # its record when the probe began; a failed probe says nothing about a later incarnation
    helpers: int = 0
    nacks: int = 0


class RoundRobin(Struct):
    """Visits all numbers below a size in random order, and then again in another order (§4.3).

    An order is a random start and a stride that is coprime to the size, so it needs no list.
    """

    size: int = 0
    remaining: int = 0
    current: int = 0
    stride: int = 1

    def advance(self, rng: Stream, size: int) -> int:
        """Return the next number. A new `size` takes effect with the next traversal."""
        if not self.remaining:
            self.size = self.remaining = size
            self.current = rng.below(size)
            self.stride = 1 + rng.below(size)
            while gcd(self.stride, size) > 1:
                self.stride = 1 + rng.below(size)
        self.remaining -= 1
        self.current = (self.current + self.stride) % self.size
        return self.current


class SwimMember(Member):
    """A member that pings one other member per period, and asks `indirect` others to help if there is no ack (§3.1)."""

    display = AgentDisplay(
        *Member.display.fields,
        Field(
            "probeTarget",
            "the member whose ack it awaits",
            "probe",
            lambda value, formatter: formatter.agent(value and value.target.member),
        ),
        timers={"ping_timed_out": "ack timeout"},
    )

    def __init__(self, params: MembershipParams) -> None:
        super().__init__(params)
        self.sequence = 0
        self.probe: Probe | None = None
        self._order = RoundRobin()

    def on_timer(self, name: Any) -> None:
        match name:
            case "ping_timed_out":
                self.ping_timed_out()
            case _:
                super().on_timer(name)

    def detect(self) -> int:
        if self.probe is not None:
            self.probe_failed(self.probe)
            self.probe = None
        period = self.probe_period()
        target = self.choose_target()
        if target is not None:
            self.sequence += 1
            self.probe = Probe(self.view[target])
            self.ping(target, self.sequence, self.id)
            self.ctx.set_timer("ping_timed_out", period // ROUND_TRIPS_PER_PERIOD)
        return period

    def probe_period(self) -> int:
        """Return the length of the next period in µs."""
        return self._period

    def choose_target(self) -> int | None:
        """Return the next member to probe, or None if all others are dead."""
        view = self.view
        others = view.size - 1
        if len(view.dead) == others:
            return None
        own_position = view.position_of(self.id)
        is_random = self._params.targets == "random"
        while True:
            index = self.rng.below(others) if is_random else self._order.advance(self.rng, others)
            target = view.member_at(index + (index >= own_position))
            if not view.is_dead(target):
                return target

    def ping(self, target: int, sequence: int, origin: int) -> None:
        """Ping `target` for the probe number `sequence` of the member `origin`."""
        self.ctx.send(target, Ping(self.piggyback(target), self.view.checksum, sequence, origin))

    def ping_timed_out(self) -> None:
        """Probe indirectly. Other paths may work if the direct one is congested or lossy."""
        if self.probe is None:
            return
        target = self.probe.target.member
        helpers = self.view.sample_live(self.rng, self._params.indirect, self.id, target)
        self.probe.helpers = len(helpers)
        for helper in helpers:
            self.ctx.send(helper, PingReq(self.piggyback(helper), self.view.checksum, self.sequence, target))

    def on_ping(self, sender: int, ping: Ping) -> None:
        self.receive(sender, ping)
        self.ctx.send(sender, Ack(self.piggyback(sender), self.view.checksum, ping.sequence, ping.origin, self.id))

    def on_ping_req(self, sender: int, request: PingReq) -> None:
        self.receive(sender, request)
        self.ping(request.target, request.sequence, sender)

    def on_ack(self, sender: int, ack: Ack) -> None:
        self.receive(sender, ack)
        if ack.origin != self.id:
            self.relay(ack)
        elif self.probe is not None and ack.sequence == self.sequence and ack.target == self.probe.target.member:
            self.probe_succeeded()

    def relay(self, ack: Ack) -> None:
        """Forward an ack to the member that asked for the ping."""
        self.ctx.send(ack.origin, ack.but(updates=self.piggyback(ack.origin), checksum=self.view.checksum))

    def probe_succeeded(self) -> None:
        """Handle a direct or indirect ack within the period."""
        self.probe = None

    def probe_failed(self, probe: Probe) -> None:
        """Handle the end of a period without an ack."""
        self.accuse(probe.target, "ack")
