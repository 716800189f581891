"""Lifeguard's three extensions of SWIM (A. Dadgar, J. Phillips and J. Currey, 2018).

- Local Health Aware Probe: a member that misses acks and nacks assumes that it is slow itself, and probes less often.
- Local Health Aware Suspicion: a suspicion starts long, and shortens as other members confirm it.
- Buddy System: a ping to a suspect always tells it about the suspicion.

Local health follows memberlist: a failed probe counts once for each missing nack, so it does not count if all helpers
answer.
"""

from typing import Any

from msgspec import Struct

from engine.base.portable_math import ln
from engine.declarations.display import AgentDisplay, Field
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.messages import Ack, Nack, Ping, PingReq, Update
from scenarios.membership.protocol.params import ROUND_TRIPS_PER_PERIOD, MembershipParams
from scenarios.membership.protocol.peer import suspicion_timeout
from scenarios.membership.protocol.swim import Probe, SwimMember

MAX_LOCAL_HEALTH = 8  # the paper's S
MAX_TIMEOUT_FACTOR = 6  # β: the ratio of the longest suspicion to the shortest
CONFIRMATIONS = 3  # K: confirmations that reduce a suspicion to the minimum
NACK_PERCENT = 80  # of the ping timeout


def confirmed_timeout(minimum: int, confirmations: int, needed: int = CONFIRMATIONS) -> int:
    """Return max(Min, Max − (Max − Min)·ln(C + 1) / ln(K + 1)), in the unit of `minimum`."""
    if confirmations >= needed:
        return minimum
    maximum = MAX_TIMEOUT_FACTOR * minimum
    return round(maximum - (maximum - minimum) * ln(confirmations + 1) / ln(needed + 1))


class Suspicion(Struct):
    """A running suspicion. The first accuser started it, and the others have confirmed it."""

    since: int
    accusers: list[int]


class LifeguardMember(SwimMember):
    """A SWIM member that allows for being slow itself."""

    display = AgentDisplay(
        *SwimMember.display.fields,
        Field("localHealth", "0 if healthy; more slows its probes", "local_health"),
        timers={"send_nack": "nack delay for {agent}"},
    )

    def __init__(self, params: MembershipParams) -> None:
        super().__init__(params)
        self.local_health = 0  # the Local Health Multiplier; 0 is healthy
        self.suspicions: dict[int, Suspicion] = {}

    def on_timer(self, name: Any) -> None:
        match name:
            case "send_nack", origin, sequence:
                self.send_nack(origin, sequence)
            case _:
                super().on_timer(name)

    # Local Health Aware Probe

    def probe_period(self) -> int:
        return self._period * (self.local_health + 1)

    def adjust_health(self, change: int) -> None:
        """Add `change` to the Local Health Multiplier, within its limits."""
        before = self.local_health
        self.local_health = max(0, min(MAX_LOCAL_HEALTH, before + change))
        if self.local_health > before:
            self.ctx.note(notes.BackedOff(self.local_health + 1))

    def probe_succeeded(self) -> None:
        super().probe_succeeded()
        if self.local_health:
            self.adjust_health(-1)

    def probe_failed(self, probe: Probe) -> None:
        """Count each missed nack. If all helpers have answered, the target is at fault and not this member."""
        super().probe_failed(probe)
        self.adjust_health(max(0, probe.helpers - probe.nacks) if probe.helpers else 1)

    def refute(self, accusation: Update) -> None:
        super().refute(accusation)
        self.adjust_health(1)

    def on_ping_req(self, sender: int, request: PingReq) -> None:
        super().on_ping_req(sender, request)
        delay = self._period // ROUND_TRIPS_PER_PERIOD * NACK_PERCENT // 100
        self.ctx.set_timer(("send_nack", sender, request.sequence), delay)

    def relay(self, ack: Ack) -> None:
        super().relay(ack)
        self.ctx.cancel_timer(("send_nack", ack.origin, ack.sequence))

    def send_nack(self, origin: int, sequence: int) -> None:
        self.ctx.send(origin, Nack(self.piggyback(origin), self.view.checksum, sequence))

    def on_nack(self, sender: int, nack: Nack) -> None:
        self.receive(sender, nack)
        if self.probe is not None and nack.sequence == self.sequence:
            self.probe.nacks += 1

    # Local Health Aware Suspicion

    @property
    def _confirmations_needed(self) -> int:
        """K, or fewer if the group is too small to provide them."""
        return min(CONFIRMATIONS, self.view.size - 2)

    def start_suspicion(self, suspicion: Update) -> None:
        self.suspicions[suspicion.member] = Suspicion(self.ctx.steady, [suspicion.accuser])
        self._set_suspicion_timer(suspicion.member)

    def confirm_suspicion(self, suspicion: Update) -> None:
        """Shorten the suspicion for each of the first K independent confirmations, and spread them."""
        accusers = self.suspicions[suspicion.member].accusers
        if suspicion.accuser not in accusers and len(accusers) <= self._confirmations_needed:
            accusers.append(suspicion.accuser)
            self.outbox.add(suspicion)
            self._set_suspicion_timer(suspicion.member)

    def _set_suspicion_timer(self, member: int) -> None:
        suspicion = self.suspicions[member]
        minimum = suspicion_timeout(self._params, self.view.size)
        timeout = confirmed_timeout(minimum, len(suspicion.accusers) - 1, self._confirmations_needed)
        self.ctx.set_timer(("suspicion_expired", member), max(0, suspicion.since + timeout - self.ctx.steady))

    def end_suspicion(self, member: int) -> None:
        super().end_suspicion(member)
        del self.suspicions[member]

    # Buddy System

    def ping(self, target: int, sequence: int, origin: int) -> None:
        updates = self.piggyback(target)
        if target in self.suspicions:
            updates = self.with_record_of(target, updates)
        self.ctx.send(target, Ping(updates, self.view.checksum, sequence, origin))
