"""The gossip agent. Sections refer to A. Demers et al., Epidemic Algorithms for Replicated Database Maintenance.

At intervals, an agent exchanges updates with a random peer: it sends its own (push), requests the peer's (pull), or
does both. `membership.py` selects the peer.
"""

from __future__ import annotations

from collections.abc import Mapping
from hashlib import blake2b
from typing import Any, ClassVar

from msgspec import msgpack

from engine.base.duration import SECOND
from engine.display import AgentDisplay, Field
from engine.protocols.wellformed import is_well_formed
from engine.runtime.upgrades import UnreadableMessage
from scenarios.common.periodic import PERIOD_TIMER, on_period_timer, start_period_timer
from scenarios.gossip import notes
from scenarios.gossip.membership import MAX_REPUTATION, Member
from scenarios.gossip.messages import (
    Answer,
    AnswerV2,
    Checksum,
    DeathCertificate,
    Entry,
    Feedback,
    Mismatch,
    Pull,
    Push,
)
from scenarios.gossip.params import GossipParams

MAX_KEYS = 1000  # distinct keys that an agent stores
CONFLICT_PENALTY = -2  # reputation change for a conflicting text; the sender may only have forwarded it
EXPIRY_TIMER = "expire certificates"


class Gossiper(Member):
    """An agent that gossips on its own schedule, at periodic or Poisson times."""

    durable: ClassVar[tuple[str, ...]] = (*Member.durable, "facts", "learned", "received", "redundant")
    renamed_attributes: ClassVar[Mapping[str, str]] = {"arriving": "deferred", "telling": "outgoing"}
    display = AgentDisplay(
        Field(
            "database",
            "the newest version it has of each key",
            "facts",
            lambda value, formatter: formatter.text(list(value.values())[::-1]),
        ),
        Field(
            "hotRumours",
            "updates that it is still spreading",
            "hot",
            lambda value, formatter: formatter.text(list(value)),
            when=lambda agent: agent._is_rumour,
        ),
        Field("received", "updates that it has received"),
        Field("redundant", "received updates that it already had"),
        Field("view", "members in its partial view", count=True),
        Field(
            "distrusted",
            "unresponsive peers; skipped if trust=yes",
            "distrusted_until",
            lambda value, formatter: formatter.text(list(value), "agent"),
        ),
        timers={"call": "gossip round", PERIOD_TIMER: "next update", EXPIRY_TIMER: "death certificate expiry"},
    )

    def __init__(self, params: GossipParams) -> None:
        self.facts: dict[str, Entry] = {}
        self.learned: dict[str, int] = {}  # key → when the agent first received it, in µs of simulation time
        self.hot: dict[str, int] = {}  # key of each hot rumour → consecutive unnecessary contacts
        self.outgoing: tuple[Entry, ...] = ()  # the entries that a message carries: all of `facts`, or the hot rumours
        self.deferred: dict[str, Entry] = {}  # updates that take effect in the next synchronous round
        self.received = 0  # updates received
        self.redundant = 0  # received updates that the agent already had
        self.set_mode(params.mode)
        self._is_rumour = params.protocol == "rumour"
        self._interval = round(params.interval * SECOND)
        self._has_started_timer = False  # the first exchange happens at a random offset
        super().__init__(params)

    def on_start(self) -> None:
        super().on_start()
        self.refresh_outgoing()
        if self._params.certificate_ttl and self.certificates():
            self.ctx.set_timer(EXPIRY_TIMER, 0)
        self.follow_mode()
        start_period_timer(self, self._params.update_interval)

    def set_mode(self, mode: str) -> None:
        self._pushes = mode != "pull"
        self._pulls = mode != "push"

    def follow_mode(self) -> None:
        """Adopt the current `mode`, which `switch` may have changed, and start exchanges if it calls for them."""
        self.set_mode(self.ctx.current_params.mode)
        if self.needs_exchange():
            self.ensure_timer()

    def on_timer(self, name: Any) -> None:
        """Start exchanges with `fanout` peers, discard old certificates, or report the end of an update period."""
        if name == PERIOD_TIMER:
            on_period_timer(self, self._params.update_interval)
            return
        if name == EXPIRY_TIMER:
            self.expire_certificates()
            return
        super().on_timer(name)
        if self.needs_exchange():
            for _ in range(self._params.fanout):
                self.exchange()
            self.ensure_timer()

    # §1.3, anti-entropy: agents compare their whole databases and never stop

    def exchange(self) -> None:
        """Start a push, pull or push-pull exchange with one random peer."""
        peer = self.pick_peer() if self._pulls or self.outgoing else None
        if peer is None:
            return
        if peer == self.id:
            self.exchange_with_self()
            return
        if self.ctx.protocol_version > 1 and not self._is_rumour:
            self.ctx.send(peer, Checksum(self.checksum(), self.pick_advert()))
            self.unanswered.setdefault(peer, self.ticks)
        else:
            self.exchange_entries(peer)

    def exchange_entries(self, peer: int) -> None:
        """Send the agent's updates to `peer`, request the peer's, or do both."""
        if self._pushes:
            self.send_updates(peer, Push(self.outgoing, self.pick_advert(), self._pulls))
        else:
            self.ctx.send(peer, Pull(() if self._is_rumour else self.outgoing, self.pick_advert()))
        if self._pulls and not self._is_rumour:
            self.unanswered.setdefault(peer, self.ticks)

    def exchange_with_self(self) -> None:
        """Count an exchange with itself as redundant traffic, without sending a message."""
        entries = self.outgoing * (self._pushes + (self._pulls and self._is_rumour))
        self.ctx.note(notes.CallsItself(len(entries)))
        self.received += len(entries)
        self.redundant += len(entries)
        for entry in entries:
            self.count_contact(entry.key, unnecessary=True)

    def on_push(self, sender: int, push: Push) -> None:
        """Merge the pushed updates. For push-pull, reply with the updates that the agent held before the merge."""
        reply = self.entries_for(push.entries) if push.asks else ()
        known = self.merge_entries(sender, push)
        if push.asks:
            self.send_answer(sender, reply)
        self.send_feedback(sender, push, known)

    def on_pull(self, sender: int, pull: Pull) -> None:
        self.merge_advert(sender, pull.advert)
        self.send_answer(sender, self.entries_for(pull.known))

    def on_answer(self, sender: int, answer: Answer) -> None:
        self.record_reply(sender)
        self.send_feedback(sender, answer, self.merge_entries(sender, answer))

    def on_answer_v2(self, sender: int, answer: AnswerV2) -> None:
        self.on_answer(sender, answer)
        if self.ctx.protocol_version > 1:
            self.merge_advert(sender, answer.sender_advert)

    def checksum(self) -> bytes:
        """Return a hash of the database that does not depend on the order in which the updates arrived."""
        return blake2b(msgpack.encode([self.facts[key] for key in sorted(self.facts)]), digest_size=8).digest()

    def on_checksum(self, sender: int, checksum: Checksum) -> None:
        """Compare checksums, so that agents that agree need not send their databases (§1.3)."""
        if self.ctx.protocol_version < 2:
            self.ctx.note(UnreadableMessage(sender, "checksum"))
            return
        self.merge_advert(sender, checksum.advert)
        if checksum.value == self.checksum():
            self.send_answer(sender, ())
        else:
            self.ctx.send(sender, Mismatch(self.pick_advert()))

    def on_mismatch(self, sender: int, mismatch: Mismatch) -> None:
        if self.ctx.protocol_version < 2:  # it was rolled back after it sent the checksum
            self.ctx.note(UnreadableMessage(sender, "mismatch"))
            return
        self.record_reply(sender)
        self.merge_advert(sender, mismatch.advert)
        self.exchange_entries(sender)

    def entries_for(self, peer_entries: tuple[Entry, ...]) -> tuple[Entry, ...]:
        """Return the entries for a peer that holds `peer_entries`: the newer ones, or all hot rumours."""
        if self._is_rumour or not peer_entries:
            return self.outgoing
        if peer_entries == self.outgoing:
            return ()
        by_key = {entry.key: entry for entry in peer_entries}
        return tuple([entry for entry in self.outgoing if entry.newer_than(by_key.get(entry.key))])

    def send_answer(self, requester: int, entries: tuple[Entry, ...]) -> None:
        """Reply to a pull with `entries`. In rumour mongering, an empty reply is not sent."""
        if not entries and self._is_rumour:
            return
        if self.ctx.protocol_version > 1:
            self.send_updates(requester, AnswerV2(entries, self.pick_advert(), self.advert))
        else:
            self.send_updates(requester, Answer(entries, self.pick_advert()))

    def send_updates(self, to: int, message: Push | Answer) -> None:
        """Send a push or answer. Without feedback (blind), count it against each rumour that it carries."""
        self.ctx.send(to, message)
        if self._is_rumour and not self._params.feedback:
            for entry in message.entries:
                self.count_contact(entry.key, unnecessary=True)

    def merge_entries(self, sender: int, message: Push | Answer) -> list[str]:
        """Merge the entries of `message`, and return the keys of those that were redundant or could not be stored."""
        self.merge_advert(sender, message.advert)
        known: list[str] = []
        if not message.entries:
            return known
        for entry in message.entries:
            stored = self.facts.get(entry.key)
            if entry is stored or not entry.newer_than(stored) or not self.can_store(entry):
                known.append(entry.key)
                if self._is_rumour and entry.key not in self.hot:
                    self.ctx.note(notes.Stale(entry.key))
            else:
                self.accept_entry(entry)
            if stored is not None and entry is not stored and entry.contradicts(stored):
                self.set_reputation(sender, max(-MAX_REPUTATION, self.reputation.get(sender, 0) + CONFLICT_PENALTY))
        self.received += len(message.entries)
        self.redundant += len(known)
        return known

    def can_store(self, entry: Entry) -> bool:
        """Return whether `entry` is well formed and within the key limit, so that peers cannot exhaust memory.

        An expired certificate is refused, or agents would keep passing it back to those that have discarded it.
        """
        if not is_well_formed(entry) or (isinstance(entry, DeathCertificate) and self.has_expired(entry)):
            return False
        return entry.key in self.learned or len(self.learned) < MAX_KEYS

    def publish(self, entry: Entry) -> None:
        """Record and apply a new update at once."""
        self.record_receipt(entry)
        self.apply_update(entry)

    accept_entry = publish  # for updates from peers; Synchronous defers them

    def has_received(self, key: str) -> bool:
        """Return whether the agent holds `key`, or will hold it in the next round."""
        return key in self.facts or key in self.deferred

    def record_receipt(self, entry: Entry) -> None:
        """Record the receipt of a new update, and the time at which its key first arrived."""
        if isinstance(entry, DeathCertificate):
            self.ctx.note(notes.HeardCertificate(entry.key, entry.version, entry.origin))
        else:
            self.ctx.note(notes.Heard(entry.key, entry.version, entry.origin, entry.text))
        self.learned.setdefault(entry.key, self.ctx.calendar.now)

    def apply_update(self, entry: Entry) -> None:
        """Store `entry` in place of any older version, and start spreading it."""
        previous = self.facts.get(entry.key, entry)
        self.facts[entry.key] = entry
        if previous != entry:
            self.ctx.note(notes.Replaced(entry.key))
        if self._is_rumour:
            self.hot[entry.key] = 0
        self.refresh_outgoing()
        self.ensure_timer()
        if isinstance(entry, DeathCertificate):
            self.set_expiry_timer()

    def refresh_outgoing(self) -> None:
        """Rebuild `outgoing` after a change to the stored or hot updates."""
        self.outgoing = tuple([self.facts[key] for key in (self.hot if self._is_rumour else self.facts)])

    # §1.4, complex epidemics: an agent spreads a hot rumour until it meets too many peers that have it

    def send_feedback(self, sender: int, message: Push | Answer, known: list[str]) -> None:
        """Report to `sender` which of its rumours were new and which were `known`."""
        if self._is_rumour and self._params.feedback and message.entries:
            new = [entry.key for entry in message.entries if entry.key not in known]
            self.ctx.send(sender, Feedback(tuple(new), tuple(known)))

    def on_feedback(self, sender: int, feedback: Feedback) -> None:
        self.note_sender(sender)
        for key in feedback.new:
            self.count_contact(key, unnecessary=False)
        for key in feedback.known:
            self.count_contact(key, unnecessary=True)

    def count_contact(self, key: str, *, unnecessary: bool) -> None:
        """Lose interest after k unnecessary contacts in a row (counter), or after each with probability 1/k (coin)."""
        if key not in self.hot:
            return
        k, removal = self._params.k, self._params.removal
        self.hot[key] = self.hot[key] + 1 if unnecessary else 0
        if unnecessary and (self.hot[key] >= k if removal == "counter" else self.rng.below(k) == 0):
            del self.hot[key]
            self.refresh_outgoing()
            self.ctx.note(notes.LostInterest(key))

    # §2, deletion: removing an update is not enough, because the next exchange would bring it back

    def delete(self, key: str) -> None:
        """Replace the update `key` with a death certificate or, if the run has none, remove this agent's copy."""
        if self._params.death_certificates:
            entry = self.facts[key]
            self.publish(DeathCertificate(key, entry.version, entry.origin, entry.text, max(0, self.ctx.now)))
        else:
            self.discard(key)

    def discard(self, key: str) -> None:
        """Forget the stored entry for `key`. A newer one that waits for the next round stays."""
        is_gone = key not in self.deferred
        was_hot = self.hot.pop(key, None) is not None
        del self.facts[key]
        if is_gone:
            del self.learned[key]
        self.refresh_outgoing()
        if is_gone:
            self.ctx.note(notes.Discarded(key, was_hot))

    def certificates(self) -> list[DeathCertificate]:
        return [entry for entry in self.facts.values() if isinstance(entry, DeathCertificate)]

    def expiry_of(self, certificate: DeathCertificate) -> int:
        """Return the time in µs at which all agents discard `certificate`, each by its own clock (§2.1)."""
        return certificate.deleted_at + max(1, round(self._params.certificate_ttl * SECOND))

    def has_expired(self, certificate: DeathCertificate) -> bool:
        return bool(self._params.certificate_ttl) and self.ctx.now >= self.expiry_of(certificate)

    def set_expiry_timer(self) -> None:
        """Set the timer for the certificate that expires first."""
        if self._params.certificate_ttl and (certificates := self.certificates()):
            self.ctx.set_timer(EXPIRY_TIMER, max(0, min(map(self.expiry_of, certificates)) - self.ctx.now))

    def expire_certificates(self) -> None:
        for certificate in filter(self.has_expired, self.certificates()):
            self.discard(certificate.key)
        self.set_expiry_timer()

    # The exchange timer

    def needs_exchange(self) -> bool:
        """Return whether the agent pulls, has updates to push, or must announce that it joined."""
        return self._pulls or bool(self.outgoing) or self._is_new

    def ensure_timer(self) -> None:
        """Start the exchange timer unless it is already running."""
        if "call" not in self.ctx.timers:
            self.ctx.set_timer("call", self.next_exchange_delay())
            self._has_started_timer = True

    def next_exchange_delay(self) -> int:
        """Return the delay until the next exchange, in µs."""
        if self._params.timing == "poisson":
            return round(self.rng.exponential(self._interval))
        return self._interval if self._has_started_timer else self.rng.below(self._interval)


class Synchronous(Gossiper):
    """An agent that gossips in synchronous rounds, as in the published models.

    It acts on its state at the start of a round; updates that arrive during the round take effect in the next.
    """

    def __init__(self, params: GossipParams) -> None:
        super().__init__(params)
        self.round = 0  # counted from 1
        self.unnecessary: dict[str, bool] = {}  # key → whether every contact in this round was unnecessary
        self._next_round = 0  # the round that the timer will start

    def on_start(self) -> None:
        """Forget deferred updates, which a crash loses."""
        self.learned = {key: time for key, time in self.learned.items() if key in self.facts}
        super().on_start()

    def on_timer(self, name: Any) -> None:
        if name not in (PERIOD_TIMER, EXPIRY_TIMER):
            self.enter_round(max(self._next_round, self.ctx.now // self._interval + 1))
        super().on_timer(name)

    def on_message(self, sender: int, message: Any) -> None:
        now = self.ctx.now
        if now >= self.round * self._interval:
            self.enter_round(now // self._interval + 1)
        super().on_message(sender, message)

    def enter_round(self, number: int) -> None:
        """Apply the previous round's deferred updates and contact counts, and start round `number`.

        A skewed clock must neither skip a round's start nor repeat it.
        """
        if number <= self.round:
            return
        self.round = number
        for entry in self.deferred.values():
            if entry.newer_than(self.facts.get(entry.key)):
                self.apply_update(entry)
        self.deferred.clear()
        for key, unnecessary in self.unnecessary.items():
            super().count_contact(key, unnecessary=unnecessary)
        self.unnecessary.clear()

    def accept_entry(self, entry: Entry) -> None:
        """Record the receipt of `entry` now, and defer it to the next round."""
        if entry.newer_than(self.deferred.get(entry.key)):
            self.record_receipt(entry)
            self.deferred[entry.key] = entry
        self.ensure_timer()

    def count_contact(self, key: str, *, unnecessary: bool) -> None:
        """Count the round as unnecessary only if all of its contacts were."""
        if key in self.hot:
            self.unnecessary[key] = unnecessary and self.unnecessary.get(key, True)

    def next_exchange_delay(self) -> int:
        """Return the delay until the next round, in µs."""
        now = self.ctx.now
        started = max(self.round, -(-now // self._interval))
        self._next_round = started + 1
        return min(started * self._interval - now, self._interval)  # the clock may have been set back
