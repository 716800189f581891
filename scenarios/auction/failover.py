"""Leader election for a market. Its two managers and a witness vote, and two votes are a majority.

The leader sends heartbeats to its standby and the witness. An ack from either renews its leadership lease, counted from
when the heartbeat was sent. A standby that receives no heartbeats claims the next term. The witness grants it only
after a full lease without a heartbeat, and then rejects the old term. So the old lease expires before the new one
starts, even in a partition (Gray & Cheriton, Leases, 1989; J.-F. Pâris, Voting with witnesses, ICDCS 1986).

The parameters set the length of the lease. If the network becomes too slow for it, a manager requests an extension in
its heartbeats and claims. It relies only on an extension that a voter has confirmed, so every successor learns of it.

The lease lasts 2 s, or two bidding windows if that is longer. An extension adds two round trips to it, and to the first
lease of each award. Renewals of an award always last `lease`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from engine.base.duration import NEVER
from engine.declarations.display import AgentDisplay, Field
from scenarios.auction import messages
from scenarios.auction.late_replies import LateReplies
from scenarios.auction.params import AuctionParams
from scenarios.auction.participant import Participant

HEARTBEATS_PER_LEASE = 4
BEAT_TIMER = ("beat", "")
WATCH_TIMER = ("watch", "")
ELECTION_TIMEOUT_RATIO = (9, 8)  # in leases, as a fraction; it must exceed 1, or the witness would refuse the claim
MAX_JITTER_US = 1 << 32  # the largest number that a random stream draws; reached at latencies of minutes
JITTER_DIVISOR = 4  # election timeouts vary by up to a lease divided by this
LATE_ROUND_TRIPS = 2  # in a row, after which a manager requests an extension of the lease
EXTENSION_ROUND_TRIPS = 2  # the length of that extension


class Witness(Participant):
    """A voter that acks heartbeats and grants terms, so that each market has at most one leader.

    Its promises survive a crash. The time of the last heartbeat does not, so its own start counts as one.
    """

    durable: ClassVar[tuple[str, ...]] = ("promised", "extension")
    stale = False  # whether it needs a full copy of the leader's records

    def __init__(self, params: AuctionParams) -> None:
        super().__init__(params)
        self.promised: dict[int, int] = {}  # market → the term that it has promised to follow
        self.last_heartbeat: dict[int, int] = {}  # market → when the last heartbeat arrived
        self.started = 0
        self.extension = 0  # µs of the longest lease extension that it has confirmed or been granted recently
        self.extension_expiry = 0  # when every lease that relies on `extension` has expired
        self._base_lease = params.leadership_lease

    def on_start(self) -> None:
        self.started = self.ctx.steady
        self._remember_extension(self.extension)

    @property
    def current_extension(self) -> int:
        """The µs by which a leadership lease, or the first lease of an award, may be extended at the moment."""
        return self.extension if self.extension and self.ctx.steady < self.extension_expiry else 0

    @property
    def leadership_lease(self) -> int:
        """How long a heartbeat protects the leader, in µs."""
        return self._base_lease + self.current_extension

    def _remember_extension(self, extension: int) -> None:
        """Honour `extension` for an extended leadership lease, and for an award that is made at its end."""
        if extension:
            self.extension = max(extension, self.current_extension)
            self.extension_expiry = self.ctx.steady + 2 * (self._base_lease + self.extension) + self._lease

    def promised_term(self, market: int) -> int:
        """Return the term that it has promised to follow in `market`."""
        return self.promised.get(market, 1)

    def time_since_heartbeat(self, market: int) -> int:
        """Return the time since the last heartbeat of `market`, in µs of its own clock."""
        return self.ctx.steady - self.last_heartbeat.get(market, self.started)

    def on_heartbeat(self, sender: int, beat: messages.Heartbeat) -> bool:
        """Acknowledge a heartbeat. Return False if its term is stale."""
        if beat.term < self.promised_term(beat.market):
            self.ctx.send(sender, messages.Later(beat.market, self.promised_term(beat.market)))
            return False
        self._promise_term(beat.market, beat.term, beat.extension)
        self.ctx.send(sender, messages.HeartbeatAck(beat.market, beat.term, beat.sent, self.stale, beat.extension))
        return True

    def on_claim(self, sender: int, claim: messages.Claim) -> bool:
        """Grant a higher term after a full lease without heartbeats, and return whether it did.

        The claimant then has one lease to send its first heartbeat.
        """
        if (
            claim.term <= self.promised_term(claim.market)
            or self.time_since_heartbeat(claim.market) < self.leadership_lease
        ):
            return False
        self._promise_term(claim.market, claim.term, claim.extension)
        self.ctx.send(sender, messages.Grant(claim.market, claim.term, claim.sent, self.current_extension))
        return True

    def _promise_term(self, market: int, term: int, extension: int) -> None:
        self._remember_extension(extension)
        self.promised[market] = term
        self.last_heartbeat[market] = self.ctx.steady

    # Labels and former names

    display = AgentDisplay(
        Field(
            "promisedTerm",
            "the term it follows, by market",
            "promised",
            lambda value, formatter: formatter.text({f"market {market}": term for market, term in value.items()}),
        ),
        Field(
            "lastHeartbeat",
            "when each leader was last heard",
            "last_heartbeat",
            lambda value, formatter: formatter.text({f"market {market}": at for market, at in value.items()}, "time"),
        ),
        Field("startedAt", "its start, which counts as a heartbeat", "started"),
        Field("leaderLease", "how long a heartbeat protects a leader", "leadership_lease", "duration"),
        Field("oldestTask", "it has discarded the state of older tasks", "oldest"),
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {"heard": "last_heartbeat"}


class LeaderCandidate(Witness):
    """Either of a market's two managers, as a voter and candidate. Subclasses implement the leader's work."""

    def __init__(self, params: AuctionParams, market: int, first: bool) -> None:
        super().__init__(params)
        self.market = market
        self.acting = first
        self.term = 1
        self.lease_expiry = self._base_lease if first else 0  # by its own clock
        self.requested_extension = 0  # µs; 0 while round trips fit the lease that the parameters set
        self.granted_extension = 0  # µs; the part of `lease_expiry` that is an extension
        self._late_replies = LateReplies(LATE_ROUND_TRIPS)
        self.claimed_term = 0
        self.claimed_at = 0
        self.last_partner_ack = 0
        self._base_timeout = 0  # the election timeout without an extension; redrawn for each claim
        self.partner = -1  # the market's other manager, or its own id if there is none
        self.voters: list[int] = []

    def after_lease_renewal(self, *, partner_is_stale: bool) -> None:
        """Handle a renewal of the leadership lease."""

    def after_stepping_down(self) -> None:
        """Handle the loss of leadership to the partner."""

    def after_takeover(self) -> None:
        """Handle becoming the leader."""

    @property
    def is_leader(self) -> bool:
        """Whether it is the acting manager and its leadership lease is valid."""
        return self.acting and self.ctx.steady < self.lease_expiry

    def on_start(self) -> None:
        super().on_start()
        others = [
            agent
            for agent in range(self.ctx.agents_so_far)
            if agent != self.id and self.is_manager_of(agent, self.market)
        ]
        self.partner = others[0] if others else self.id
        self.voters = others + [agent for agent in self.ctx.peers() if self.ctx.name_of(agent) == "w-1"]
        if not others:  # it joined without a standby, so no takeover is possible
            self.acting = True
            self.lease_expiry = NEVER
        else:
            self.lease_expiry = self.ctx.steady + self._base_lease if self.acting else 0
        self._draw_election_timeout()
        self.last_partner_ack = self.ctx.steady
        self.check_election_timeout()
        if self.acting:
            self.send_heartbeats()

    # The length of the lease

    def _adapt_extension(self, sent: int, *, is_late: bool) -> None:
        """Request an extension if replies keep arriving late, and none once the network is fast again."""
        round_trip = self.ctx.steady - sent
        if not is_late:
            self._late_replies.reset()
            if round_trip < self._base_lease // HEARTBEATS_PER_LEASE:
                self.requested_extension = 0
        elif self._late_replies.record(sent, self.ctx.steady):
            self.requested_extension = min(EXTENSION_ROUND_TRIPS * round_trip, messages.MAX_EXTENSION_US)

    def _renew_lease(self, sent: int, extension: int) -> None:
        """Count the lease from the request of the time `sent`, with the `extension` that the voter has confirmed."""
        self._remember_extension(extension)
        if (expiry := sent + self._base_lease + extension) > self.lease_expiry:
            self.lease_expiry = expiry
            self.granted_extension = extension

    # Leader

    def send_heartbeats(self) -> None:
        """Send heartbeats to renew the leadership lease."""
        if self.lease_expiry >= NEVER:
            return
        for voter in self.voters:
            self.ctx.send(voter, messages.Heartbeat(self.market, self.term, self.ctx.steady, self.requested_extension))
        self.ctx.set_timer(BEAT_TIMER, self._base_lease // HEARTBEATS_PER_LEASE)

    def on_heartbeat_ack(self, sender: int, ack: messages.HeartbeatAck) -> None:
        """Renew the lease, from when the heartbeat was sent."""
        if self.acting and ack.term == self.term and ack.sent <= self.ctx.steady:
            if sender == self.partner:
                self.last_partner_ack = self.ctx.steady
            previous_heartbeat = ack.sent - self._base_lease // HEARTBEATS_PER_LEASE
            self._adapt_extension(
                ack.sent, is_late=self.ctx.steady > previous_heartbeat + self._base_lease + ack.extension
            )
            self._renew_lease(ack.sent, ack.extension)
            self.after_lease_renewal(partner_is_stale=ack.stale)

    def on_later(self, sender: int, later: messages.Later) -> None:
        """Step down on learning of a higher term, or adopt the term if there is no partner."""
        if not self.acting or later.term <= self.term:
            return
        self.promised[self.market] = max(later.term, self.promised_term(self.market))
        if self.partner == self.id:  # no other manager exists, so it can adopt that term
            self.term = later.term
        else:
            self._become_standby(later.term)

    def _become_standby(self, term: int) -> None:
        """Become the standby in `term`."""
        self.stale = self.stale or self.acting or term > self.term  # the two managers' records may differ
        self.term = max(self.term, term)
        if self.acting:
            self.acting = False
            self.after_stepping_down()

    # Standby

    def on_heartbeat(self, sender: int, beat: messages.Heartbeat) -> bool:
        """Follow the sender, unless this manager leads in the same or a higher term."""
        if self.acting and beat.term <= self.term:
            return False
        self.stale = self.stale or beat.term > self.term
        follows = super().on_heartbeat(sender, beat)
        if follows:
            self._become_standby(beat.term)
            self._late_replies.reset()
            self.requested_extension = beat.extension
        return follows

    def _draw_election_timeout(self) -> None:
        """Draw a random election timeout, so that managers that restart together do not split the vote forever.

        See Ongaro & Ousterhout, In Search of an Understandable Consensus Algorithm, 2014, §5.2.
        """
        lease = self._base_lease
        numerator, denominator = ELECTION_TIMEOUT_RATIO
        jitter = max(1, min(lease // JITTER_DIVISOR, MAX_JITTER_US))
        self._base_timeout = lease * numerator // denominator + self.rng.below(jitter)

    @property
    def election_timeout(self) -> int:
        """The µs without a heartbeat after which a standby claims the next term. It grows with the lease."""
        lease = self._base_lease + max(self.current_extension, self.requested_extension)
        return self._base_timeout * lease // self._base_lease

    def check_election_timeout(self) -> None:
        """Claim the next term if the election timeout has passed without a heartbeat."""
        remaining = self.election_timeout - self.time_since_heartbeat(self.market)
        if self.acting or self.partner == self.id or remaining > 0:
            self.ctx.set_timer(
                WATCH_TIMER, remaining if remaining > 0 and not self.acting else self.election_timeout // 2
            )
            return
        self._draw_election_timeout()
        self.claimed_term = max(self.term, self.claimed_term, self.promised_term(self.market)) + 1
        self.claimed_at = self.ctx.steady
        for voter in self.voters:
            self.ctx.send(
                voter, messages.Claim(self.market, self.claimed_term, self.claimed_at, self.requested_extension)
            )
        # Votes arrive sooner; an earlier retry would void them.
        self.ctx.set_timer(WATCH_TIMER, self.election_timeout // 2)

    def on_claim(self, sender: int, claim: messages.Claim) -> bool:
        """Vote on the partner's claim as a witness does. A leader grants it only well after its own lease expired."""
        if sender != self.partner:
            return False
        if self.acting:
            if self.ctx.steady < self.lease_expiry + self._base_lease // HEARTBEATS_PER_LEASE:
                return False
            # A leader receives no heartbeats.
            self.last_heartbeat[self.market] = self.lease_expiry - self.leadership_lease
        granted = super().on_claim(sender, claim)
        if granted:
            self._become_standby(claim.term)
        return granted

    def on_grant(self, sender: int, grant: messages.Grant) -> None:
        """Become the leader, unless a heartbeat arrived or this manager granted a term since its claim."""
        can_vote_for_itself = (
            self.promised_term(self.market) < grant.term
            and self.time_since_heartbeat(self.market) >= self.leadership_lease
        )
        if self.acting or grant.sent > self.ctx.steady:
            return
        is_late = (
            grant.term != self.claimed_term or self.ctx.steady >= self.claimed_at + self._base_lease + grant.extension
        )
        self._adapt_extension(grant.sent, is_late=is_late)
        if is_late or not can_vote_for_itself:
            return
        self.term = self.promised[self.market] = grant.term
        self.acting = True
        self.stale = False
        self.last_partner_ack = self.ctx.steady
        self._renew_lease(self.claimed_at, grant.extension)  # the vote was cast after the claim was sent
        self.send_heartbeats()
        self.after_takeover()

    # Labels and former names

    display = AgentDisplay(
        formats={
            "agent": "partner voters",
            "time": "claimed_at last_partner_ack old_leases_expiry lease_expiry",
            "duration": "election_timeout requested_extension granted_extension",
        }
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {
        "answered": "last_partner_ack",
        "asked": "claimed_at",
        "claimed": "claimed_term",
        "other": "partner",
        "patience": "election_timeout",
        "until": "lease_expiry",
    }
