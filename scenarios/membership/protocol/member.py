"""A member's services: it answers lookups and requests, and drains when its replies slow down.

Members take the services `web`, `db`, `cache` and `queue` in turn, up to `services` of them, and so do clients. In each
period, a client asks a member for up to eight instances that are alive and not draining. It uses the answer for about
three periods.

Each member times its replies to clients and to a local health check. When the moving average exceeds `drain` times
`work`, it announces that it is draining. That is a prediction, and it is correct if the member crashes before it
recovers.
"""

from typing import Any

from engine.declarations.display import AgentDisplay, Field
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.messages import Call, Instances, Lookup, Result
from scenarios.membership.protocol.params import MembershipParams
from scenarios.membership.protocol.peer import Peer
from scenarios.membership.protocol.view import TIE_BREAKER

MAX_INSTANCES = 8  # in the answer to a lookup
SMOOTHING = 0.5  # the weight of the latest reply time in the moving average
OUTLIER_FACTOR = 4  # a reply time counts as at most this multiple of the threshold, so that one pause is soon forgotten


def _suspects(member: Member) -> list[int]:
    return [update.member for update in member.view.changes.values() if update.status == "suspect"]


class Member(Peer):
    """A peer that offers services, and tells clients which members are healthy.

    It times its replies to clients, and to a local health check in each period. If they slow down, it predicts its own
    failure and announces that it is draining. It still answers the requests that reach it.
    """

    display = AgentDisplay(
        Field("incarnation", "raised to refute a suspicion of it"),
        Field("members", "the size of its member list, with the dead", "view.size"),
        Field("suspects", "members that it suspects of failure", _suspects, "agent"),
        Field("dead", "members that it has confirmed as failed", "view.dead"),
        Field(
            "gossipBuffer",
            "updates that it is still piggybacking",
            "outbox.updates",
            lambda value, formatter: formatter.text(list(value.values())),
        ),
        Field("services", "the services that it offers"),
        Field("draining", "whether it asks clients to avoid it", "is_draining"),
        timers={
            "tick": "protocol period",
            "suspicion_expired": "suspicion timeout for {agent}",
            "verification_expired": "refutation timeout for {agent}",
            "record_reply_time": "local health check",
            "finish_call": "work for {agent}",
        },
    )

    def __init__(self, params: MembershipParams) -> None:
        super().__init__(params)
        self._work = params.work_us
        self.is_in_minority = False  # whether split-brain protection has stopped its services
        self.slowdown = 1.0  # the moving average of the reply time, as a multiple of `work`

    def on_timer(self, name: Any) -> None:
        match name:
            case "finish_call", client, number, started:
                self.finish_call(client, number, started)
            case "record_reply_time", started:
                self.record_reply_time(started)
            case _:
                super().on_timer(name)

    def tick(self) -> None:
        super().tick()
        if self._params.drain:
            self.ctx.work(("record_reply_time", self.ctx.steady), self._draw_work())

    def after_view_change(self) -> None:
        """Stop or resume serving under `keep-majority`. Failure detection continues, so the member notices a heal."""
        if self._params.split_brain != "keep-majority":
            return
        view = self.view
        if self.is_in_minority and view.has_majority():
            self.is_in_minority = False
            self.ctx.note(notes.MajorityRegained())
        elif not self.is_in_minority and not view.has_majority():
            self.is_in_minority = True
            self.ctx.note(notes.MajorityLost(view.count_live_initial(), view.initial, TIE_BREAKER))

    def advertise(self, services: tuple[str, ...]) -> None:
        """Replace the services that the member offers."""
        self.services = services
        self.ctx.note(notes.Advertised(services))
        self.announce()

    def on_lookup(self, client: int, lookup: Lookup) -> None:
        members = () if self.is_in_minority else self.healthy_instances(lookup.service)
        self.ctx.note(notes.Listed(client, lookup.service, members))
        self.ctx.send(client, Instances(members, lookup.asked_at))

    def healthy_instances(self, service: str) -> tuple[int, ...]:
        """Return some healthy instances of `service`. The random start spreads the clients of a large group."""
        return self.view.instances(service, MAX_INSTANCES, self.rng.below(self.view.size))

    def on_call(self, client: int, call: Call) -> None:
        if call.service in self.advertised and not self.is_in_minority:
            self.ctx.work(("finish_call", client, call.number, self.ctx.steady), self._draw_work())

    def finish_call(self, client: int, number: int, started: int) -> None:
        self.ctx.send(client, Result(number))
        if self._params.drain:
            self.record_reply_time(started)

    def _draw_work(self) -> int:
        """Return the µs that a request takes: 0.5 to 1.5 times `work`."""
        return self._work // 2 + self.rng.below(self._work)

    def record_reply_time(self, started: int) -> None:
        """Update the average reply time, and start or stop draining. The gap between the two limits avoids flapping."""
        threshold = self._params.drain
        sample = min((self.ctx.steady - started) / self._work, OUTLIER_FACTOR * threshold)
        self.slowdown += SMOOTHING * (sample - self.slowdown)
        if not self.is_draining and self.slowdown > threshold:
            self.is_draining = True
            self.ctx.note(notes.Drained(self.slowdown))
            self.announce()
        elif self.is_draining and self.slowdown < (1 + threshold) / 2:
            self.is_draining = False
            self.ctx.note(notes.Recovered())
            self.announce()
