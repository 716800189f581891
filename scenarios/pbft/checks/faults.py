"""Byzantine behaviours of PBFT replicas and clients. A Byzantine agent has only its own keys.

The fields of these classes are keys in `describe --json`, so their names are public.
"""

from hashlib import sha256
from typing import Any

from msgspec import field
from msgspec.structs import replace

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_forgery, world_of
from engine.protocols.authentication import Authenticated
from engine.protocols.ledger import transfer_error
from engine.protocols.replicated import Batch, Request, digest_of, request_digest, short_digest
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import observed

REPLAY_BUFFER_SIZE = 64
MESSAGES_PER_REPLAY = 3  # received messages, on average
SLOW_TIMEOUT_SHARE = 0.8  # a slow primary delays each request by this share of the timeout
FORGED_RESULT = "forged"


def wrong_digest(digest: bytes) -> bytes:
    """Return a digest that matches no batch or state. All Byzantine replicas derive the same one from `digest`."""
    return sha256(b"lie" + digest).digest()


def slow_delay(params: PbftParams) -> int:
    """Return the µs for which a slow primary holds each request."""
    return int(params.timeout_us * SLOW_TIMEOUT_SHARE)


def report_conflict(agent: Agent, to: int, message: Any) -> None:
    """Tell the engine that `message` is a second version. Its signatures are genuine, so it is not a forgery."""
    world_of(agent).lifecycle.record_lie(agent.id, to, message, "altered")


def is_current_pre_prepare(replica: Replica, message: Any) -> bool:
    """Return whether `message` is a valid pre-prepare for the replica's view."""
    return (
        isinstance(message, m.PrePrepare)
        and message.view == replica.view
        and replica.is_authentic(message)
        and replica.has_valid_batch(message)
    )


@will("withhold all its messages", detail="as primary it stalls its view")
class Silent(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None


@will("censor the first client", when="it is primary", detail="it serves the others")
class Unfair(Misbehaviour):
    told: bool = False  # the Events pane has reported it

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "which requests":
            return usual
        victims = agent.ctx.peers("client")[:1]
        served = [request for request in usual if request.client not in victims]
        if len(served) < len(usual) and not self.told:
            self.told = True
            agent.ctx.note(observed.Unfair(*victims))
        return served


@will("delay view changes and, as primary, requests", detail="a request waits until just before the timeout")
class Slow(Misbehaviour):
    due: int = -1  # the client whose request has been delayed long enough

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question == "start view-change timer":
            return False
        if question != "which requests" or not isinstance(agent, Replica):
            return usual
        if self.due < 0:
            for request in usual:
                if ("propose", request.client) not in agent.ctx.timers:
                    agent.ctx.set_timer(("propose", request.client), slow_delay(agent.params))
        return [request for request in usual if request.client == self.due]

    def on_timer(self, agent: Agent, name: Any) -> bool:
        if not isinstance(name, tuple) or not isinstance(agent, Replica):
            return True
        self.due = name[1]
        agent.propose()
        self.due = -1
        return False


@will(
    "send conflicting messages to different replicas",
    detail="as primary, each half of the backups gets its own pre-prepare",
)
class Equivocator(Misbehaviour):
    seen: int = -1  # the last view in which it equivocated

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not isinstance(agent, Replica):
            return message
        if isinstance(message, m.PrePrepare) and not agent.has_accepted(message):  # not a retransmission
            if to == agent.others[0]:
                self.equivocate(agent, message)
            return None
        return self.vote_for_receiver(agent, to, message) if isinstance(message, (m.Prepare, m.Commit)) else message

    def vote_for_receiver(self, agent: Replica, to: int, message: m.Prepare | m.Commit) -> Any:
        """Return the vote to send to the replica `to`.

        As primary it sends none, so that neither half reaches a quorum. As backup it corrupts every second copy.
        """
        if agent.is_primary:
            return None
        return corrupt_message(agent, message) if agent.others.index(to) % 2 else message

    def equivocate(self, agent: Replica, message: m.PrePrepare, colluders: tuple[int, ...] = ()) -> list[m.PrePrepare]:
        """Send `message` to half of the backups, a conflicting pre-prepare to the rest, and both to `colluders`.

        Return both versions, or an empty list if there is no conflicting batch and `message` went to all.
        """
        batch = conflicting_batch(agent, message.batch)
        if batch is None:
            self.send(agent, message)
            return []
        versions = [message, agent.with_authentication(message.but(digest=digest_of(batch), batch=batch, auth=b""))]
        victims = [other for other in agent.others if other not in colluders]
        for index, victim in enumerate(victims):
            self.send(agent, versions[2 * index >= len(victims)], victim)
        for colluder in colluders:
            if colluder != agent.id:
                for version in versions:
                    self.send(agent, version, colluder)
        report_conflict(agent, agent.others[-1], versions[-1])
        agent.ctx.note(observed.Equivocates(message.seq, message.view, self.seen < message.view))
        self.seen = message.view
        return versions

    def send(self, agent: Replica, message: Authenticated, *receivers: int) -> None:
        """Send `message` to `receivers` (default: all other replicas), and count it in the message metrics."""
        for receiver in receivers or agent.others:
            agent.ctx.note(notes.Multicast(type(message), 1))
            self.say(agent, receiver, message)


def conflicting_batch(replica: Replica, batch: Batch) -> Batch | None:
    """Return another batch of authentic requests: a pending request, an executed batch, or `batch` reversed."""
    for request in replica.pending_requests.values():
        if request not in batch:
            return (request,)
    for entry in reversed(replica.chain):
        if entry.block.batch not in ((), batch):
            return entry.block.batch
    return batch[::-1] if len(batch) > 1 else None


@will(
    "back two versions",
    when="a colluder is primary",
    detail="it equivocates and votes for both, and f+1 colluders break agreement",
)
class Colluder(Equivocator):
    def vote_for_receiver(self, agent: Replica, to: int, message: m.Prepare | m.Commit) -> Any:
        return message

    def live_colluders(self, agent: Replica) -> tuple[int, ...]:
        """Return the ids of the running replicas with this behaviour. Colluders know each other."""
        sim = world_of(agent)
        colluders = [replica for replica in range(agent.n) if sim.agents[replica].mode == self.name]
        return tuple(filter(sim.is_up, colluders))

    def equivocate(self, agent: Replica, message: m.PrePrepare, colluders: tuple[int, ...] = ()) -> list[m.PrePrepare]:
        versions = super().equivocate(agent, message, self.live_colluders(agent))
        for version in versions:
            self.vote_in_all_phases(agent, version)
        return versions

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        """Vote for any colluder's pre-prepare. If the primary is correct, f+1 colluders force a view change."""
        if isinstance(agent, Replica) and is_current_pre_prepare(agent, message):
            colluders = self.live_colluders(agent)
            if message.replica in colluders:
                self.vote_in_all_phases(agent, message)
            elif len(colluders) >= agent.params.quorums.join and not agent.view_pending:
                next_views = range(agent.view + 1, agent.view + 1 + agent.n)
                agent.start_view_change(next(view for view in next_views if agent.primary_of(view) in colluders))
        return message

    def vote_in_all_phases(self, agent: Replica, message: m.PrePrepare) -> None:
        """Send the prepare and the commit for `message` at once, regardless of the replica's other votes."""
        vote = (message.view, message.seq, message.digest, agent.id)
        if agent.primary_of(message.view) != agent.id:
            self.send(agent, agent.with_authentication(m.Prepare(*vote)))
        self.send(agent, agent.with_authentication(m.Commit(*vote)))


@will("send wrong digests and wrong results", detail="the digests go to replicas, and the results to clients")
class Corrupter(Misbehaviour):
    name: str = "liar"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return corrupt_message(agent, message) if isinstance(agent, Replica) else message


def corrupt_message(replica: Replica, message: Any) -> Any:
    """Return `message` with false contents and valid authentication. Messages of other authors are unchanged."""
    if getattr(message, "replica", -1) != replica.id:
        return message
    readers: tuple[str, ...] = ()
    match message:
        case m.PrePrepare() | m.Prepare() | m.Commit() | m.Checkpoint():
            message = message.but(digest=wrong_digest(message.digest))
        case m.Committed():
            message = message.but(batch=())
        case m.State():
            message = message.but(snapshot=replace(message.snapshot, balances=message.snapshot.balances[1:]))
        case m.ViewChange():
            prepared = tuple([entry.but(batch=(), digest=digest_of(())) for entry in message.prepared])
            pre_prepared = tuple([m.PrePrepared(entry.seq, entry.view, entry.digest) for entry in prepared])
            message = message.but(prepared=prepared, pre_prepared=pre_prepared)
        case m.Reply():
            message = message.but(result=FORGED_RESULT)
            readers = (replica.ctx.name_of(message.client),)
    return replica.with_authentication(message.but(auth=b""), readers)


@will("replay old messages to random replicas")
class Replayer(Misbehaviour):
    replay_buffer: list[Any] = field(default_factory=list)

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Replica) and agent.is_authentic(message):
            if len(self.replay_buffer) < REPLAY_BUFFER_SIZE:
                self.replay_buffer.append(message)
            else:
                self.replay_buffer[agent.rng.below(REPLAY_BUFFER_SIZE)] = message
            if agent.rng.below(MESSAGES_PER_REPLAY) == 0:
                self.say(agent, agent.rng.choice(agent.others), agent.rng.choice(self.replay_buffer))
        return message


@will(
    "impersonate others",
    when="it is a backup",
    detail="it forges requests, votes and replies, which succeeds only with authentication=none",
)
class Forger(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Replica) and is_current_pre_prepare(agent, message):
            for to, forgery in self.forgeries(agent, message):
                report_forgery(agent, to, forgery)
                self.say(agent, to, agent.with_authentication(forgery))  # with its own keys, so the check fails
        return message

    def forgeries(self, agent: Replica, message: m.PrePrepare) -> list[tuple[int, Authenticated]]:
        """Return (receiver, message) pairs of forged votes, replies and requests that relate to a pre-prepare."""
        forgeries: list[tuple[int, Authenticated]] = []
        vote = (message.view, message.seq, wrong_digest(message.digest))
        for author in agent.others:
            for to in agent.others:
                if author != message.replica:
                    forgeries.append((to, m.Prepare(*vote, author)))
                forgeries.append((to, m.Commit(*vote, author)))
        for request in message.batch:
            for author in agent.others:
                reply = m.Reply(message.view, request.timestamp, request.client, author, FORGED_RESULT)
                forgeries.append((request.client, reply))
            if not transfer_error(request.transfer):
                altered = replace(request.transfer, amount=request.transfer.amount + 1)
                forgeries += [(to, Request(altered, request.timestamp + 1, request.client)) for to in agent.others]
        return forgeries


@will(
    "send two different requests as one", detail="they have the same timestamp, and each goes to half of the replicas"
)
class TwoFaced(Misbehaviour):
    last: int = 0  # requests up to this timestamp are sent unchanged
    told: bool = False  # the Events pane has reported it

    def begins(self, agent: Agent) -> None:
        self.last = agent.timestamp if isinstance(agent, Client) else 0

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not isinstance(agent, Client) or message.timestamp <= self.last:
            return message
        conflicting = agent.make_request(message.transfer.to, message.transfer.amount + 1)
        agent.ctx.note(observed.TwoFaced(message.timestamp, short_digest(request_digest(conflicting)), not self.told))
        self.last = message.timestamp
        self.told = True
        for replica in range(agent.n):
            self.say(agent, replica, conflicting if replica % 2 else message)
            if replica % 2:
                report_conflict(agent, replica, conflicting)
        return None


MISBEHAVIOURS = (
    *[kind(role="replica") for kind in (Silent, Unfair, Slow, Equivocator, Corrupter, Replayer, Colluder, Forger)],
    TwoFaced(role="client"),
)
