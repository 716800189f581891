"""Peer selection: membership and reputation.

There is no central member list. Advertisements of new agents piggyback on all messages, and each agent keeps a partial
view (P. Eugster et al., Lightweight Probabilistic Broadcast, 2003).

With `share_reputation`, agents exchange only first-hand reports (S. Buchegger and J.-Y. Le Boudec, A Robust Reputation
System for P2P and Mobile Ad-hoc Networks). A second witness replaces that paper's Bayesian test of a report.
"""

from bisect import bisect_left
from collections.abc import Sequence
from operator import attrgetter
from typing import Any, ClassVar, NamedTuple

from engine.base.streams import Stream
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from scenarios.gossip.protocol import former_names, notes
from scenarios.gossip.protocol.messages import MAX_WORD_LENGTH, Advert, Hello, Warn, Welcome
from scenarios.gossip.protocol.params import GossipParams

CAPABILITIES = ("store", "sense", "compute", "relay")
VIEW_SIZE = 64  # advertisements that an agent keeps
INITIAL_GREETINGS = 3  # neighbours that a new or restarted agent greets at once
ADVERT_FORWARDS = 4  # times that each agent forwards a new agent's advertisement

MAX_REPUTATION = 10  # reputations range from minus to plus this value
BAD_REPUTATION = -2  # a peer at or below this reputation is distrusted, and avoided in peer selection
MAX_PEER_DRAWS = 4  # draws before a distrusted peer is contacted anyway, which lets it recover
DISTRUST_TICKS = 30  # doubled if the peer stays silent afterwards
REPLY_TIMEOUT_TICKS = 2
PROBABILITY_ONE = 1 << 20  # a probability of 1 in fixed point
REPLY_RATE_WINDOW = 48  # approximate number of requests in the moving average of the reply rate
FALSE_POSITIVE_ODDS = 200  # distrust a silent peer if at most 1 in this many healthy peers would miss as many replies
WARNING_FANOUT = 15  # neighbours that an agent warns about a silent peer


class Accusation(NamedTuple):
    """A warning that no second agent has confirmed yet."""

    witness: int
    expiry_tick: int


class Member(Agent):
    """An agent that advertises itself and selects gossip peers among the agents that it knows."""

    durable: ClassVar[tuple[str, ...]] = ("view", "reputation", "distrusted_until", "warned_by", "ticks")

    def __init__(self, params: GossipParams) -> None:
        self._params = params
        self.ticks = 0  # expirations of the exchange timer
        self.capability = ""
        self.advert = Advert(-1, "", 0)  # a placeholder until the agent starts
        self.view = PartialView()
        self.adverts_to_forward: dict[int, int] = {}  # new agent → remaining times to forward its advertisement
        self.met: dict[int, None] = {}  # known agents that started after this one
        self.discovered: list[int] = []  # the agents in `met` that are neighbours, and so can be peers
        self.acquainted: dict[int, None] = {}  # for a new agent: older agents that have contacted it
        self.to_greet: list[int] = []  # for a new agent: older neighbours that have not
        self.reputation: dict[int, int] = {}
        self.distrusted_until: dict[int, int] = {}  # distrusted peer → tick at which it gets another chance
        self.unanswered: dict[int, int] = {}  # peer with an outstanding request → tick of the request
        self.missed_replies: dict[int, int] = {}  # peer → consecutive unanswered requests
        self.accusations: dict[int, Accusation] = {}  # by accused peer
        self.warned_by: dict[int, tuple[int, int]] = {}  # peer that is distrusted after warnings → the witnesses
        self._reply_rate = PROBABILITY_ONE  # moving average, out of PROBABILITY_ONE
        self._contacts: Sequence[int] = ()  # neighbours, sorted by id
        self._known = 0  # length of the prefix of `_contacts` that it knew at its start
        self._started_among = 0  # agents created before its start
        self._changes = 0  # joins and departures at the last refresh of `_contacts`
        self._is_new = False  # whether it joined after the run began

    def on_start(self) -> None:
        """Create the agent's advertisement. An agent that joined later must announce itself."""
        self._started_among = self.ctx.agents_so_far
        self._is_new = self.id >= self._params.agents
        self.refresh_contacts()
        self.capability = CAPABILITIES[(self.id + 1) % len(CAPABILITIES)]
        self.advert = Advert(self.id, self.capability, self.ctx.now)
        if self._is_new:
            self.say_hello(INITIAL_GREETINGS)

    def on_restart(self) -> None:
        """Announce the restart, so that peers clear their distrust. `on_start` has done so for a new agent."""
        super().on_restart()
        if not self._is_new:
            self.greet(self.rng.sample(self._contacts, min(len(self._contacts), INITIAL_GREETINGS)))

    def on_timer(self, name: Any) -> None:
        self.ticks += 1
        if self.unanswered:
            self.expire_requests()
        if self._is_new:
            self.say_hello(1)

    # Membership

    def refresh_contacts(self) -> None:
        """Reload the neighbours after a join or departure.

        Links that repair the topology are usable at once; new agents must be discovered first.
        """
        self._changes = self.ctx.changes
        self._contacts = contacts = self.ctx.neighbours
        self._known = bisect_left(contacts, self._started_among)
        self.discovered = [other for other in self.met if other in contacts]
        if self._is_new:
            elders = contacts[: bisect_left(contacts, self.id)]
            self.to_greet = [elder for elder in self.rng.sample(elders, len(elders)) if elder not in self.acquainted]

    def say_hello(self, count: int) -> None:
        """Greet the next `count` older neighbours that have not yet contacted this agent.

        Greetings repeat, because a hello may be lost and an agent that received one may leave. Younger agents know this
        one from their start.
        """
        if self._changes != self.ctx.changes:
            self.refresh_contacts()
        waiting = [elder for elder in self.to_greet if elder not in self.acquainted]
        self.greet(waiting[:count])
        self.to_greet = waiting[count:] + waiting[:count]

    def greet(self, peers: Sequence[int]) -> None:
        for to in peers:
            self.ctx.send(to, Hello(self.advert))

    def on_hello(self, sender: int, hello: Hello) -> None:
        self.merge_advert(sender, hello.advert)
        self.ctx.send(sender, Welcome(self.advert))

    def on_welcome(self, sender: int, welcome: Welcome) -> None:
        self.merge_advert(sender, welcome.advert)

    def merge_advert(self, sender: int, advert: Advert) -> None:
        """Process the advertisement in a message from `sender`.

        Forward it if its agent started after this one, and clear the distrust of an agent that has restarted.
        """
        agent = advert.agent
        held = self.view.get(agent)
        if (held is None or advert.time > held.time) and len(advert.capability) <= MAX_WORD_LENGTH:
            self.view.add(advert, self.rng)
            if advert.time > self.advert.time and len(self.adverts_to_forward) < VIEW_SIZE:
                self.adverts_to_forward[agent] = ADVERT_FORWARDS
            if held is not None:
                self.missed_replies.pop(agent, None)
                self.accusations.pop(agent, None)
                self.set_reputation(agent, max(0, self.reputation.get(agent, 0)))
        if agent >= self._started_among:
            self.record_newcomer(agent)
        if self._is_new or sender >= self._started_among:
            self.note_sender(sender)

    def note_sender(self, sender: int) -> None:
        """Learn from a message that `sender` exists and knows this agent, since agents contact only known peers."""
        if self._is_new and sender < self.id:
            self.acquainted[sender] = None
        if sender >= self._started_among:
            self.record_newcomer(sender)

    def record_newcomer(self, agent: int) -> None:
        """Record an agent that started later, and make it a peer if it is a neighbour."""
        if agent in self.met or agent >= self.ctx.agents_so_far:
            return
        self.met[agent] = None
        if agent in self.ctx.neighbours:
            self.discovered.append(agent)
            advert = self.view.get(agent)
            self.ctx.note(notes.Discovered(agent, advert.capability if advert else ""))

    def pick_advert(self) -> Advert:
        """Return an advertisement to piggyback: its own or, equally often, one from the view (new agents first)."""
        order = self.view.order
        drawn = self.rng.below(2 * len(order)) if order else 0
        if drawn >= len(order):
            return self.advert
        if not self.adverts_to_forward:
            return order[drawn]
        newest, left = self.adverts_to_forward.popitem()
        if left > 1:
            self.adverts_to_forward[newest] = left - 1
        return self.view.get(newest, self.advert)

    def pick_peer(self) -> int | None:
        """Return a uniformly random known neighbour, or None if there is none.

        With `partner=any` the result may be the agent itself. A distrusted peer is redrawn a few times.
        """
        if self._changes != self.ctx.changes:
            self.refresh_contacts()
        params = self._params
        known = self._known
        others = known + len(self.discovered)
        count = others + (params.partner == "any")
        peer = None
        for _ in range(MAX_PEER_DRAWS if count else 0):
            drawn = self.rng.below(count)
            if drawn >= others:
                return self.id
            peer = self._contacts[drawn] if drawn < known else self.discovered[drawn - known]
            if not params.trust or self.reputation.get(peer, 0) > BAD_REPUTATION or self.lift_expired_distrust(peer):
                break
        return peer

    # Reputation

    def record_reply(self, peer: int) -> None:
        """Record a reply from `peer`, and raise its reputation."""
        self.unanswered.pop(peer, None)
        self.missed_replies.pop(peer, None)
        self.accusations.pop(peer, None)
        if self._reply_rate < PROBABILITY_ONE:
            self._reply_rate = updated_reply_rate(self._reply_rate, was_answered=True)
        self.set_reputation(peer, min(MAX_REPUTATION, self.reputation.get(peer, 0) + 1))

    def expire_requests(self) -> None:
        """Time out old requests, and distrust peers that miss too many replies in a row.

        Loss and partitions also cause silence, so the threshold depends on the agent's overall reply rate, and the
        distrust expires.
        """
        for peer in [pending for pending, tick in self.unanswered.items() if tick + REPLY_TIMEOUT_TICKS <= self.ticks]:
            del self.unanswered[peer]
            self._reply_rate = updated_reply_rate(self._reply_rate, was_answered=False)
            missed = self.missed_replies.get(peer, 0)
            self.missed_replies[peer] = missed + 1
            if is_silence_suspicious(self._reply_rate, missed + 1) and self.reputation.get(peer, 0) > BAD_REPUTATION:
                ticks = 2 * DISTRUST_TICKS if is_silence_suspicious(self._reply_rate, missed) else DISTRUST_TICKS
                self.set_reputation(peer, BAD_REPUTATION, ticks, silent=True)
                if self._params.share_reputation and self._params.trust:
                    self.warn_neighbours(peer)

    def warn_neighbours(self, peer: int) -> None:
        """Tell random known neighbours that `peer` does not reply."""
        others = [other for other in (*self._contacts[: self._known], *self.discovered) if other != peer]
        receivers = self.rng.sample(others, min(len(others), WARNING_FANOUT))
        if receivers:
            self.ctx.note(notes.Warned(peer, len(receivers)))
        for to in receivers:
            self.ctx.send(to, Warn(peer))

    def on_warn(self, sender: int, warning: Warn) -> None:
        """Distrust a peer once two different agents have warned about it within DISTRUST_TICKS."""
        peer = warning.peer
        if peer not in self.ctx.neighbours:
            return
        if self.reputation.get(peer, 0) <= BAD_REPUTATION and not self.lift_expired_distrust(peer):
            return
        first = self.accusations.pop(peer, None)
        if first is None or first.witness == sender or first.expiry_tick <= self.ticks:
            self.accusations[peer] = Accusation(sender, self.ticks + DISTRUST_TICKS)
        else:
            self.warned_by[peer] = first.witness, sender
            self.ctx.note(notes.WarningsBelieved(peer, first.witness, sender))
            self.set_reputation(peer, BAD_REPUTATION, silent=True)

    def set_reputation(self, other: int, reputation: int, ticks: int = DISTRUST_TICKS, *, silent: bool = False) -> None:
        """Set the reputation of `other`. If it becomes distrusted, avoid it for `ticks` timer ticks."""
        before = self.reputation.get(other, 0)
        if reputation != before:
            self.reputation[other] = reputation
        if reputation <= BAD_REPUTATION < before:
            self.distrusted_until[other] = self.ticks + ticks
            self.ctx.note(notes.Distrusts(other, silent))
        elif before <= BAD_REPUTATION < reputation:
            self.distrusted_until.pop(other, None)
            self.warned_by.pop(other, None)
            self.ctx.note(notes.Trusts(other))

    def lift_expired_distrust(self, other: int) -> bool:
        """Lift the distrust of `other` if it has expired, and return whether it had. One more offence restores it."""
        if self.ticks < self.distrusted_until.get(other, 0):
            return False
        self.set_reputation(other, BAD_REPUTATION + 1)
        return True

    # Labels and former names

    display = AgentDisplay(
        formats={
            "agent": "agent met discovered acquainted to_greet origin witness",
            "agent: _": "view adverts_to_forward reputation distrusted_until unanswered missed_replies accusations",
            "agent: agent": "warned_by",
            "time": "time learned",
        }
    )
    renamed_attributes = former_names.MEMBER


def updated_reply_rate(reply_rate: int, *, was_answered: bool) -> int:
    """Return the moving average `reply_rate` (out of PROBABILITY_ONE) after one more request."""
    return reply_rate + ((PROBABILITY_ONE if was_answered else 0) - reply_rate) // REPLY_RATE_WINDOW


def reply_rate_of(member: Member) -> float:
    """Return the moving average of the share of the requests of `member` that get a reply."""
    return member._reply_rate / PROBABILITY_ONE


def is_silence_suspicious(reply_rate: int, missed: int) -> bool:
    """Return whether `missed` consecutive missing replies (at least two) are unlikely at this `reply_rate`."""
    return missed > 1 and (PROBABILITY_ONE - reply_rate) ** missed * FALSE_POSITIVE_ODDS <= PROBABILITY_ONE**missed


_AGENT = attrgetter("agent")


class PartialView(dict[int, Advert]):
    """The advertisements that an agent holds, by agent id; at most VIEW_SIZE."""

    def __init__(self, adverts: Sequence[Advert] = ()) -> None:
        self.order = list(adverts)  # the values as a list, for random draws
        self.update(zip(map(_AGENT, adverts), adverts, strict=True))

    def add(self, advert: Advert, stream: Stream) -> None:
        """Store `advert`. It replaces the same agent's older one, or a random one if the view is full."""
        agent = advert.agent
        order = self.order
        if agent in self:
            order[order.index(self[agent])] = advert
        elif len(order) < VIEW_SIZE:
            order.append(advert)
        else:
            index = stream.below(VIEW_SIZE)
            del self[order[index].agent]
            order[index] = advert
        self[agent] = advert

    def __reduce__(self) -> tuple[Any, ...]:  # a checkpoint of 5,000 agents holds each advertisement thousands of times
        return PartialView, (self.order,)
