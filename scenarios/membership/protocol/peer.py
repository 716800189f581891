"""The part of the protocol that all detectors share: dissemination, suspicion and refutation. Section numbers
refer to A. Das, I. Gupta and A. Motivala, SWIM, DSN 2002.

SWIM sends each update a limited number of times and never contacts a dead member, so it does not recover from a
partition. Two additions do: members with different checksums exchange their views, and members occasionally try to
reach a dead one.

Each side of a partition declares the other dead. So that a heal does not spread these deaths among members that never
lost contact, a member verifies a death that may come from the other side before it believes it.

A member that has not itself suspected the victim for half the timeout first asks the victim. If no refutation arrives
within a period, a victim that seemed alive becomes a suspect, as it does when memberlist merges two views. A later
incarnation overrides a declaration of death, and dead members are never forgotten.
"""

from typing import Any, ClassVar

from msgspec.structs import replace

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from scenarios.common.timers import unknown_timer
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.messages import Gossip, Packet, Reconnect, Sync, Update
from scenarios.membership.protocol.outbox import RETRANSMIT_MULTIPLIER, Outbox, log_scale
from scenarios.membership.protocol.params import MembershipParams
from scenarios.membership.protocol.view import View, initial_service

RECONNECT_PERIODS = 3  # mean time between the whole group's attempts to reach one dead member
BUSY_SYNC_PERIODS = 30  # least time between a member's exchanges of views while updates are still spreading


def suspicion_timeout(params: MembershipParams, members: int) -> int:
    """Return how long a suspicion lasts in a group of `members`, in µs. For Lifeguard, this is the minimum."""
    return params.suspicion * log_scale(members) * params.period_us


class Peer(Agent):
    """An agent that keeps a view of the group. A subclass finds failures in `detect`, and calls `accuse`."""

    durable: ClassVar[tuple[str, ...]] = ("incarnation", "services")
    display = AgentDisplay(formats={"agent": "member accuser target joined dead", "agent: _": "changes"})

    def __init__(self, params: MembershipParams) -> None:
        self._params = params
        self._period = params.period_us
        self.incarnation = 0
        self.services: tuple[str, ...] | None = None  # None until the first start
        self.is_draining = False
        self.view = View(params.agents, params.services)
        self.outbox = Outbox()
        self._synced_at = 0
        self._joined_at: int | None = None  # None for a member of the initial list that has never restarted
        self._status_since: dict[int, int] = {}  # by member: when its status in the view last changed
        self._unverified: dict[int, Update] = {}  # by member: a death that it has been asked to refute

    def on_start(self) -> None:
        self.ctx.note(notes.ViewCreated())
        if self.id >= self.view.initial:
            self.join()
        self.tick()

    def on_restart(self) -> None:
        self.ctx.note(notes.ViewCreated())
        self.join()
        self.tick()

    def on_timer(self, name: Any) -> None:
        match name:
            case "tick":
                self.tick()
            case "suspicion_expired", member:
                self.suspicion_expired(member)
            case "verification_expired", member:
                self.verification_expired(member)
            case _:
                raise unknown_timer(self, name)

    def join(self) -> None:
        """Announce a new incarnation, and ask a member of the initial list for its view."""
        self._joined_at = self.ctx.steady
        self.announce()
        for seed in self.view.sample_live(self.rng, 1, self.id):
            self.sync_with(seed)

    def tick(self) -> None:
        """Start a protocol period."""
        self.ctx.set_timer("tick", self.detect())
        if self.view.dead:
            self.reconnect()

    def detect(self) -> int:
        """Do the failure detector's work for one period, and return the period's length in µs."""
        raise NotImplementedError

    # The member's own record

    @property
    def advertised(self) -> tuple[str, ...]:
        """The services that the member offers."""
        return (initial_service(self.id, self._params.services),) if self.services is None else self.services

    def announce(self) -> None:
        """Spread the member's own state under a new incarnation number, which overrides all earlier updates."""
        self.incarnation += 1
        update = Update(self.id, "alive", self.incarnation, self.advertised, self.is_draining)
        self.view.put(update)
        self.outbox.add(update)
        self.ctx.note(notes.Announced(self.incarnation))

    def refute(self, accusation: Update) -> None:
        """Answer an accusation against the current incarnation (§4.2)."""
        self.ctx.note(notes.Refuted(accusation.status, accusation.accuser))
        self.announce()

    # Suspicion (§4.2)

    def accuse(self, record: Update, missing: str) -> None:
        """Suspect the incarnation in `record`, or declare it dead if suspicion is off. `missing` names the evidence."""
        if not self._params.suspicion:
            self.declare_dead(record)
        elif not self.view.is_dead(record.member):
            self.ctx.note(notes.Suspected(record.member, missing))
            self.apply(replace(record, status="suspect", accuser=self.id))

    def start_suspicion(self, suspicion: Update) -> None:
        """Give a suspect its time to refute."""
        self.ctx.set_timer(("suspicion_expired", suspicion.member), suspicion_timeout(self._params, self.view.size))

    def confirm_suspicion(self, suspicion: Update) -> None:
        """Handle another suspicion of an incarnation that is suspected already. SWIM ignores it."""

    def end_suspicion(self, member: int) -> None:
        """Stop waiting for a refutation from `member`."""
        self.ctx.cancel_timer(("suspicion_expired", member))

    def suspicion_expired(self, member: int) -> None:
        self.declare_dead(self.view[member])

    def declare_dead(self, record: Update) -> None:
        """Mark the incarnation in `record` as dead, and spread that: the paper's Confirm."""
        self.ctx.note(notes.DeclaredDead(record.member, record.incarnation))
        self.apply(replace(record, status="dead", accuser=self.id))

    # Dissemination (§4.1)

    def piggyback(self, to: int) -> tuple[Update, ...]:
        """Return the updates for a message to the member `to`. A dead member is always told, so that it can rejoin."""
        updates = self.outbox.take(self.view.size) if self.outbox.updates else ()
        return self.with_record_of(to, updates) if self.view.dead and self.view.is_dead(to) else updates

    def with_record_of(self, member: int, updates: tuple[Update, ...]) -> tuple[Update, ...]:
        """Return `updates`, with the record of `member` added if it is missing."""
        record = self.view[member]
        return updates if record in updates else (record, *updates)

    def receive(self, sender: int, packet: Packet) -> None:
        """Apply a packet's updates, and exchange whole views with the sender if they still differ.

        While updates are spreading, a difference is normal and the exchange is rare. It cannot wait for them to stop,
        because a missed update may be what keeps causing new ones.
        """
        for update in packet.updates:
            self.merge(update)
        if packet.checksum != self.view.checksum:
            periods = BUSY_SYNC_PERIODS if packet.updates or self.outbox.updates else 1
            if self.ctx.steady - self._synced_at >= periods * self._period:
                self.sync_with(sender)

    def merge(self, update: Update, *, is_from_view: bool = False) -> None:
        """Apply an update from another member, unless it is a death that must be verified first."""
        if update.status == "dead" and self._is_doubtful(update, is_from_view):
            self.verify(update)
        else:
            self.apply(update)

    def apply(self, update: Update) -> None:
        """Put `update` into the view, and pass it on, if it is new."""
        if update.member == self.id:
            self._apply_to_self(update)
            return
        known = self.view.get(update.member)
        if known is None or self.overrides(update, known):
            self._replace_record(known, update)
        elif update.status == "suspect" and update.version == known.version:
            self.confirm_suspicion(update)

    def overrides(self, update: Update, known: Update) -> bool:
        """Return whether `update` is newer than the `known` record."""
        return update is not known and update.version > known.version

    def _apply_to_self(self, update: Update) -> None:
        if update.status == "alive":
            return
        if update.incarnation >= self.incarnation:
            self.refute(update)
        else:  # the sender has missed the refutation
            self.outbox.add(self.view[self.id])

    def _replace_record(self, known: Update | None, update: Update) -> None:
        self.view.put(update)
        self.outbox.add(update)
        self.ctx.note(notes.ViewChanged(known, update))
        if known is not None and known.status != update.status:
            self._status_since[update.member] = self.ctx.steady
        if update.status == "suspect":
            self.start_suspicion(update)
        elif known is not None and known.status == "suspect":
            self.end_suspicion(update.member)
        self.after_view_change()

    def after_view_change(self) -> None:
        """Handle a change to the record of another member."""

    def on_gossip(self, sender: int, gossip: Gossip) -> None:
        self.receive(sender, gossip)

    # Recovery

    def reconnect(self) -> None:
        """Sometimes contact a dead member. It may only be on the other side of a partition."""
        dead = self.view.dead
        if self.rng.below(RECONNECT_PERIODS * (self.view.size - len(dead))) < len(dead):
            member = self.rng.choice(dead)
            self.ctx.send(member, Reconnect((self.view[member],), self.view.checksum))

    def on_reconnect(self, sender: int, reconnect: Reconnect) -> None:
        self.receive(sender, reconnect)
        self.ctx.send(sender, Gossip(self.with_record_of(self.id, self.piggyback(sender)), self.view.checksum))

    def sync_with(self, member: int) -> None:
        """Exchange whole views with `member`."""
        self._synced_at = self.ctx.steady
        self.ctx.send(member, Sync(tuple(self.view.changes.values()), wants_reply=True))

    def on_sync(self, sender: int, sync: Sync) -> None:
        for update in sync.updates:
            self.merge(update, is_from_view=True)
        if sync.wants_reply:
            self.ctx.send(sender, Sync(tuple(self.view.changes.values()), wants_reply=False))

    def _is_doubtful(self, death: Update, is_from_view: bool) -> bool:
        """Return whether `death` is new to this member, and may have been declared on the other side of a partition.

        A member that was in contact with the accuser has shared its suspicion for most of the timeout. Without
        suspicions, the signs are that the death was not gossiped in time, or that the accuser was dead itself.
        """
        known = self.view.get(death.member)
        if death.member == self.id or known is None or known.status == "dead" or not self.overrides(death, known):
            return False
        recently = self.ctx.steady - max(self._period, suspicion_timeout(self._params, self.view.size) // 2)
        if self._joined_at is not None and self._joined_at > recently:
            return False  # its view is too new to contradict anything
        if not self._params.suspicion:
            return is_from_view or self._was_cut_off(death.accuser)
        return known.status == "alive" or self._status_since.get(death.member, self.ctx.steady) > recently

    def _was_cut_off(self, member: int) -> bool:
        """Return whether `member` is dead, or rejoined so recently that it may still be sending old updates."""
        spreading = RETRANSMIT_MULTIPLIER * log_scale(self.view.size) * self._period
        since = self._status_since.get(member)
        return self.view.is_dead(member) or (since is not None and self.ctx.steady - since <= spreading)

    def verify(self, death: Update) -> None:
        """Tell a member of its reported death, and give it one period to refute it."""
        if death.member not in self._unverified:
            self._unverified[death.member] = death
            self.ctx.send(death.member, Reconnect((death,), self.view.checksum))
            self.ctx.set_timer(("verification_expired", death.member), self._period)

    def verification_expired(self, member: int) -> None:
        """Believe a reported death, or suspect a member that seemed alive. A refutation overrides both."""
        death = self._unverified.pop(member)
        is_surprising = self._params.suspicion and self.view[member].status == "alive"
        self.apply(replace(death, status="suspect") if is_surprising else death)
