"""How replicas and clients of PBFT misbehave. Whatever they say goes out under what proof they can make: by their own
keys, never by those of others."""

from __future__ import annotations

from hashlib import sha256
from typing import Any

from msgspec import field
from msgspec.structs import replace

from engine.agent import Agent
from engine.misbehaviour import Misbehaviour, world_of
from engine.protocols.authentication import Authenticated
from engine.protocols.ledger import fault
from engine.protocols.replicated import Batch, Request, digest_of, request_digest, short
from scenarios.pbft import messages as m
from scenarios.pbft import notes
from scenarios.pbft.client import Client
from scenarios.pbft.replica import Replica

REPLAY_BUFFER = 64  # messages that a replayer remembers
REPLAYS = 3  # it sends one of them again for each so many that it hears
DELAY_SHARE = 0.8  # the part of the others' patience that a slow primary uses up
NOT_PAID = "not paid, says somebody"


def false(digest: bytes) -> bytes:
    """A digest of nothing, the same for the same truth."""
    return sha256(b"lie" + digest).digest()


def proposes(replica: Replica, message: Any) -> bool:
    """Whether a message is a pre-prepare of the replica's view, and true."""
    is_new = isinstance(message, m.PrePrepare) and message.view == replica.view
    return is_new and replica.is_authentic(message) and replica.is_sound(message)


class Silent(Misbehaviour):
    """a replica listens, and says nothing at all: as primary it brings everything to a stop"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None


class Unfair(Misbehaviour):
    """a primary leaves out one client, and serves all others at once"""

    told: bool = False

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "which requests":
            return usual
        victims = agent.ctx.peers("client")[:1]
        kept = [one for one in usual if one.client not in victims]
        if len(kept) < len(usual) and not self.told:
            self.told = True
            agent.ctx.note(notes.Unfair(*victims))
        return kept


class Slow(Misbehaviour):
    """a primary holds each request back until just before the others lose patience"""

    due: int = -1  # the client whose request has waited long enough

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question == "lose patience" or not isinstance(agent, Replica):
            return False
        for one in usual if self.due < 0 else ():
            if ("propose", one.client) not in agent.ctx.timers:
                agent.ctx.set_timer(("propose", one.client), int(agent.given.patience * DELAY_SHARE))
        return [one for one in usual if one.client == self.due]

    def on_timer(self, agent: Agent, name: Any) -> bool:
        if not isinstance(name, tuple) or not isinstance(agent, Replica):
            return True
        self.due = name[1]
        agent.propose()
        self.due = -1
        return False


class Equivocator(Misbehaviour):
    """a primary gives one number to two requests, one for each half of the others"""

    seen: int = -1  # the last view in which it did

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not isinstance(agent, Replica):
            return message
        if isinstance(message, m.PrePrepare) and not agent.has_accepted(message):  # nobody has heard of it yet
            if to == agent.others[0]:
                self.equivocate(agent, message)
            return None
        return self.vote(agent, to, message) if isinstance(message, (m.Prepare, m.Commit)) else message

    def vote(self, agent: Replica, to: int, message: m.Prepare | m.Commit) -> Any:
        """As primary it keeps its commits back, so that neither half gets its quorum; as backup it tells every other
        one a lie."""
        if agent.is_primary:
            return None
        return lie(agent, message) if agent.others.index(to) % 2 else message

    def equivocate(self, agent: Replica, message: m.PrePrepare, fellows: tuple[int, ...] = ()) -> list[m.PrePrepare]:
        """Two requests under one number: one for each half of the others. Fellows hear of both."""
        batch = conflicting_batch(agent, message.batch)
        if batch is None:
            self.tell(agent, message)
            return []
        faces = [message, agent.sealed(message.but(digest=digest_of(batch), batch=batch, auth=b""))]
        honest = [other for other in agent.others if other not in fellows]
        for at, other in enumerate(honest):
            self.tell(agent, faces[2 * at >= len(honest)], other)
        for other in fellows:
            for one in faces if other != agent.id else ():
                self.tell(agent, one, other)
        agent.ctx.note(notes.Equivocates(message.seq, message.view, self.seen < message.view))
        self.seen = message.view
        return faces

    def tell(self, agent: Replica, message: Authenticated, *whom: int) -> None:
        """Say something to somebody, or to all others."""
        for other in whom or agent.others:
            agent.ctx.note(notes.Multicast(type(message), 1))
            self.say(agent, other, message)


def conflicting_batch(replica: Replica, batch: Batch) -> Batch | None:
    """A batch that clients asked for as well: of a request that waits, or of one that was carried out before."""
    waiting = [(request,) for request in replica.waiting.values() if request not in batch]
    done = [one.block.batch for one in reversed(replica.chain) if one.block.batch not in ((), batch)]
    return next(iter([*waiting, *done]), batch[::-1] if len(batch) > 1 else None)


class Colluder(Equivocator):
    """an equivocator that votes for both sides, as do its fellow colluders: f+1 break agreement"""

    def vote(self, agent: Replica, to: int, message: m.Prepare | m.Commit) -> Any:
        return message

    def fellows(self, agent: Replica) -> tuple[int, ...]:
        """Those in league: they know one another, by whatever means."""
        sim = world_of(agent)
        return tuple([one for one in range(agent.n) if sim.agents[one].mode == self.name and sim.lifecycle.is_up(one)])

    def equivocate(self, agent: Replica, message: m.PrePrepare, fellows: tuple[int, ...] = ()) -> list[m.PrePrepare]:
        faces = super().equivocate(agent, message, self.fellows(agent))
        for one in faces:
            self.support(agent, one)
        return faces

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        """It votes for whatever a fellow proposes. Where another is primary, f+1 of them are enough to change that."""
        if isinstance(agent, Replica) and proposes(agent, message):
            fellows = self.fellows(agent)
            if message.replica in fellows:
                self.support(agent, message)
            elif len(fellows) > agent.given.f and not agent.changing:
                later = range(agent.view + 1, agent.view + 1 + agent.n)
                agent.start_view_change(next(view for view in later if agent.primary_of(view) in fellows))
        return message

    def support(self, agent: Replica, message: m.PrePrepare) -> None:
        """Vote for a pre-prepare through all phases at once, whatever else the replica votes for."""
        vote = (message.view, message.seq, message.digest, agent.id)
        if agent.primary_of(message.view) != agent.id:
            self.tell(agent, agent.sealed(m.Prepare(*vote)))
        self.tell(agent, agent.sealed(m.Commit(*vote)))


class Liar(Misbehaviour):
    """a replica gives wrong digests in all that it votes for, and wrong answers to clients"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return lie(agent, message) if isinstance(agent, Replica) else message


def lie(replica: Replica, message: Any) -> Any:
    """The message with something wrong in it, under the replica's own proof."""
    if getattr(message, "replica", -1) != replica.id:
        return message
    readers: tuple[str, ...] = ()
    match message:
        case m.PrePrepare() | m.Prepare() | m.Commit() | m.Checkpoint():
            message = message.but(digest=false(message.digest))
        case m.Committed():
            message = message.but(batch=())
        case m.State():
            message = message.but(snapshot=replace(message.snapshot, balances=message.snapshot.balances[1:]))
        case m.ViewChange():
            prepared = tuple([one.but(batch=(), digest=digest_of(())) for one in message.prepared])
            accepted = tuple([m.PrePrepared(one.seq, one.view, one.digest) for one in prepared])
            message = message.but(prepared=prepared, pre_prepared=accepted)
        case m.Reply():
            message, readers = message.but(result=NOT_PAID), (replica.ctx.name_of(message.client),)
    return replica.sealed(message.but(auth=b""), readers)


class Replayer(Misbehaviour):
    """a replica sends again, to anybody, what it heard from anybody long ago"""

    replay_buffer: list[Any] = field(default_factory=list)

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Replica) and agent.is_authentic(message):
            if len(self.replay_buffer) < REPLAY_BUFFER:
                self.replay_buffer.append(message)
            else:
                self.replay_buffer[agent.rng.below(REPLAY_BUFFER)] = message
            if agent.rng.below(REPLAYS) == 0:
                self.say(agent, agent.rng.choice(agent.others), agent.rng.choice(self.replay_buffer))
        return message


class Forger(Misbehaviour):
    """a replica speaks in the names of clients and of other replicas; with no proof it is believed"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Replica) and proposes(agent, message):
            for to, forged in self.forgeries(agent, message):
                world_of(agent).meters.count("forged")
                self.say(agent, to, agent.sealed(forged))  # by its own keys: it has no others
        return message

    def forgeries(self, agent: Replica, message: m.PrePrepare) -> list[tuple[int, Authenticated]]:
        """Votes for nothing in the names of the others, false answers, and requests that no client made; each with whom
        it is for."""
        found: list[tuple[int, Authenticated]] = []
        vote = (message.view, message.seq, false(message.digest))
        for other in agent.others:
            for to in agent.others:
                found += [(to, m.Prepare(*vote, other))] if other != message.replica else []
                found.append((to, m.Commit(*vote, other)))
        for one in message.batch:
            for other in agent.others:
                found.append((one.client, m.Reply(message.view, one.timestamp, one.client, other, NOT_PAID)))
            if not fault(one.transfer):
                made_up = replace(one.transfer, amount=one.transfer.amount + 1)
                found += [(to, Request(made_up, one.timestamp + 1, one.client)) for to in agent.others]
        return found


class TwoFaced(Misbehaviour):
    """a client sends two different requests under one timestamp, to one half of the replicas each"""

    last: int = 0  # timestamp of the last request of which this was true, or which was made before
    told: bool = False

    def begins(self, agent: Agent) -> None:
        self.last = agent.timestamp if isinstance(agent, Client) else 0

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not isinstance(agent, Client) or message.timestamp <= self.last:
            return message
        other = agent.request(message.transfer.to, message.transfer.amount + 1)
        agent.ctx.note(notes.TwoFaced(message.timestamp, short(request_digest(other)), not self.told))
        self.last, self.told = message.timestamp, True
        for replica in range(agent.n):
            self.say(agent, replica, other if replica % 2 else message)
        return None


MISBEHAVIOURS = (
    *[kind(role="replica") for kind in (Silent, Unfair, Slow, Equivocator, Liar, Replayer, Colluder, Forger)],
    TwoFaced(role="client"),
)
