"""The gossip agent. Sections refer to A. Demers et al., Epidemic Algorithms for Replicated Database Maintenance.

At intervals, an agent exchanges updates with a random peer: it sends its own (push), requests the peer's (pull), or
does both. `membership.py` selects the peer, and `anti_entropy.py` or `rumour.py` decides which updates to send.
"""

from functools import cache
from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.wellformed import is_well_formed
from scenarios.common.periodic import PERIOD_TIMER, on_period_timer, start_period_timer
from scenarios.gossip.protocol import anti_entropy, notes, rumour
from scenarios.gossip.protocol.epidemic import Epidemic
from scenarios.gossip.protocol.membership import MAX_REPUTATION, Member
from scenarios.gossip.protocol.messages import Answer, AnswerV2, DeathCertificate, Entry, Pull, Push
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.protocol.stopping import stop_rule

MAX_KEYS = 1000  # distinct keys that an agent stores
CONFLICT_PENALTY = -2  # reputation change for a conflicting text; the sender may only have forwarded it
EXPIRY_TIMER = "expire certificates"


# All agents share their protocol's rules, so that a checkpoint stores them once.
_ANTI_ENTROPY = anti_entropy.AntiEntropy()
_rumour_mongering = cache(rumour.RumourMongering)


class Gossiper(Member):
    """An agent that gossips on its own schedule, at periodic or Poisson times."""

    durable: ClassVar[tuple[str, ...]] = (*Member.durable, "facts", "learned", "received", "redundant")

    def __init__(self, params: GossipParams) -> None:
        self.facts: dict[str, Entry] = {}
        self.learned: dict[str, int] = {}  # key → when the agent first received it, in µs of simulation time
        self.hot: dict[str, int] = {}  # key of each hot rumour → consecutive unnecessary contacts
        self.outgoing: tuple[Entry, ...] = ()  # the entries that a message carries: all of `facts`, or the hot rumours
        self.deferred: dict[str, Entry] = {}  # updates that take effect in the next synchronous round
        self.received = 0  # updates received
        self.redundant = 0  # received updates that the agent already had
        self.set_mode(params.mode)
        self._epidemic: Epidemic = (
            _rumour_mongering(stop_rule(params).has_feedback) if params.protocol == "rumour" else _ANTI_ENTROPY
        )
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
        self.pushes = mode != "pull"
        self.pulls = mode != "push"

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

    # Exchanges

    def exchange(self) -> None:
        """Start a push, pull or push-pull exchange with one random peer."""
        peer = self.pick_peer() if self.pulls or self.outgoing else None
        if peer is not None:
            self._epidemic.exchange(self, peer)

    def exchange_with_self(self, entries: tuple[Entry, ...]) -> None:
        """Count an exchange of `entries` with itself as redundant traffic, without sending a message."""
        self.ctx.note(notes.CallsItself(len(entries)))
        self.received += len(entries)
        self.redundant += len(entries)

    def on_push(self, sender: int, push: Push) -> None:
        """Merge the pushed updates. For push-pull, reply with the updates that the agent held before the merge."""
        reply = self._epidemic.reply_to(self, push.entries) if push.asks else None
        known = self.merge_entries(sender, push)
        if reply is not None:
            self.send_answer(sender, reply)
        self._epidemic.after_merging(self, sender, push, known)

    def on_pull(self, sender: int, pull: Pull) -> None:
        self.merge_advert(sender, pull.advert)
        reply = self._epidemic.reply_to(self, pull.known)
        if reply is not None:
            self.send_answer(sender, reply)

    def on_answer(self, sender: int, answer: Answer) -> None:
        self.record_reply(sender)
        self._epidemic.after_merging(self, sender, answer, self.merge_entries(sender, answer))

    def on_answer_v2(self, sender: int, answer: AnswerV2) -> None:
        self.on_answer(sender, answer)
        if self.ctx.protocol_version > 1:
            self.merge_advert(sender, answer.sender_advert)

    def send_answer(self, requester: int, entries: tuple[Entry, ...]) -> None:
        """Reply to a pull with `entries`."""
        if self.ctx.protocol_version > 1:
            self.send_updates(requester, AnswerV2(entries, self.pick_advert(), self.advert))
        else:
            self.send_updates(requester, Answer(entries, self.pick_advert()))

    def send_updates(self, to: int, message: Push | Answer) -> None:
        self.ctx.send(to, message)
        self._epidemic.after_sending(self, message)

    on_checksum = anti_entropy.on_checksum
    on_mismatch = anti_entropy.on_mismatch
    on_feedback = rumour.on_feedback

    def count_contact(self, key: str, *, unnecessary: bool) -> None:
        """Count a contact for the rumour `key` at once. `Synchronous` counts whole rounds."""
        rumour.count_contact(self, key, unnecessary=unnecessary)

    # The database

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
                self._epidemic.after_redundant_update(self, entry.key)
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
        self.learned.setdefault(entry.key, self.ctx.true_time)

    def apply_update(self, entry: Entry) -> None:
        """Store `entry` in place of any older version, and start spreading it."""
        previous = self.facts.get(entry.key, entry)
        self.facts[entry.key] = entry
        if previous != entry:
            self.ctx.note(notes.Replaced(entry.key))
        self._epidemic.after_update(self, entry.key)
        self.refresh_outgoing()
        self.ensure_timer()
        if isinstance(entry, DeathCertificate):
            self.set_expiry_timer()

    def refresh_outgoing(self) -> None:
        """Rebuild `outgoing` after a change to the stored or hot updates."""
        self.outgoing = self._epidemic.entries_to_spread(self)

    # §2, deletion: removing an update is not enough, because the next exchange would bring it back

    def delete(self, key: str) -> None:
        """Replace the update `key` with a death certificate or, if the run has none, remove this agent's copy.

        A death certificate (Demers et al., §2) supersedes the deleted version and older ones, and a later `update`
        supersedes the certificate. Agents discard it `certificate_ttl` after the deletion, each by its own clock.
        Events reports an update that returns after its deletion as resurrected.

        After a deletion, the main view starts with the matrix, which shows `∅` for each agent that holds the
        certificate. The coverage metrics count a certificate as a copy of its update, and leave out a deleted update
        that no live agent holds.
        """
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
        return self.pulls or bool(self.outgoing) or self._is_new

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

    # Labels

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
            when=lambda agent: agent._params.protocol == "rumour",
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
