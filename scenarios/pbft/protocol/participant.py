"""Message authentication, shared by replicas and clients."""

from collections.abc import Sequence

from engine.declarations.agent import Agent
from engine.declarations.describe import kind_of
from engine.declarations.display import AgentDisplay
from engine.protocols.authentication import Authenticated, is_proven, make_authenticator
from engine.protocols.replicated import Request
from engine.protocols.wellformed import is_well_formed
from scenarios.pbft.protocol import notes, rules
from scenarios.pbft.protocol.params import PbftParams


class Participant(Agent):
    """A replica or a client. Replicas have the agent ids 0 to n−1."""

    display = AgentDisplay(
        formats={
            "agent": "client replica",
            "agent: _": "view_changes pending_requests assigned results replica_views replies",
            "_: agent: _": "checkpoints commit_claims",
            "agent, _": "timed_request",
            "time": "time sent_at arrivals",
            "duration": "waited",
        }
    )

    def __init__(self, params: PbftParams) -> None:
        self.params = params
        self.n = params.replicas
        self._quorums = params.quorums
        self._replica_names: tuple[str, ...] = ()

    def on_start(self) -> None:
        self._replica_names = tuple([self.ctx.name_of(replica) for replica in range(self.n)])

    def primary_of(self, view: int) -> int:
        """Return the id of the primary of `view`."""
        return rules.primary_of(view, self.n)

    def with_authentication[M: Authenticated](self, message: M, readers: Sequence[str] = ()) -> M:
        """Return `message` with MACs or a signature for `readers` (default: all replicas), unless it has them."""
        scheme = self.params.authentication
        if scheme == "none" or message.auth:
            return message
        return message.but(
            auth=make_authenticator(scheme, message, self.ctx.seed, self.name, readers or self._replica_names)
        )

    def is_authentic(self, message: Authenticated) -> bool:
        """Return whether `message` is well formed, its author exists, and its MAC or signature is valid."""
        if not is_well_formed(message):
            return False
        author = message.author
        scheme = self.params.authentication
        exists = self.ctx.role_of(author) == "client" if isinstance(message, Request) else author < self.n
        if scheme == "none" or not exists:
            return exists
        mac_index = self.id if self.id < self.n else 0  # a reply has a single MAC, for its client
        return is_proven(scheme, message, self.ctx.seed, self.ctx.name_of(author), self.name, mac_index)

    def record_rejection(self, message: Authenticated) -> None:
        """Record that an invalid message was discarded."""
        self.ctx.note(notes.Rejects(kind_of(message), message.author))
