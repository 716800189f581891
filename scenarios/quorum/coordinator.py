"""Quorum requests: send a message to a key's replicas, count the replies, and fall back on other nodes (§4.5, §4.6)."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice
from typing import Any

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from scenarios.common.timers import unknown_timer
from scenarios.quorum.messages import Read, ReadRepair, RequestId, Write
from scenarios.quorum.params import QuorumParams
from scenarios.quorum.ring import Ring, current_membership, ring_of
from scenarios.quorum.versions import Versions

MAX_FALLBACK_ROUNDS = 3


class Request(Struct):
    """A phase of an operation. It stays open after its quorum until it times out, to handle the other replicas."""

    message: Read | Write | ReadRepair
    replicas: Sequence[int]
    needed: int
    replies: dict[int, Versions] = {}  # by node; an ack has no versions
    fallbacks: dict[int, int] = {}  # the replica that each fallback node stands in for
    fallback_rounds: int = 0
    has_quorum: bool = False


class Coordinator(Agent):
    """The part of a client that runs requests. As in §6.4, the client contacts the replicas itself."""

    def __init__(self, params: QuorumParams) -> None:
        self._params = params
        self._timeout = round(params.timeout * SECOND)
        self.requests: dict[RequestId, Request] = {}
        self.suspected: set[int] = set()  # the nodes that did not answer their last request (§4.8.3)

    def on_timer(self, name: Any) -> None:
        match name:
            case "expire", request_id:
                self.expire(request_id)
            case _:
                raise unknown_timer(self, name)

    def handle_quorum(self, request: Request) -> None:
        """Continue the operation whose `request` has just received the replies that it needs."""
        raise NotImplementedError

    def handle_timeout(self, request: Request) -> None:
        """Continue or abandon the operation whose `request` has timed out without a quorum."""
        raise NotImplementedError

    @property
    def ring(self) -> Ring:
        """The current ring."""
        return ring_of(current_membership(self.ctx, self._params))

    def send_to_replicas(self, message: Read | Write, needed: int) -> None:
        """Start a request that needs `needed` replies from the replicas of the message's key."""
        replicas: Sequence[int] = self.ring.replicas(message.key)
        if self._params.fanout == "quorum":
            replicas = self.rng.sample(replicas, min(needed, len(replicas)))
        request = Request(message, replicas, needed)
        self.send_request(request)  # also to suspected replicas, to find out when they are back
        if self.suspected:
            self._send_to_fallbacks(request, [replica for replica in replicas if replica in self.suspected])

    def send_request(self, request: Request) -> None:
        """Send the message of `request` to its replicas, and start its timer."""
        message = request.message
        self.requests[message.request] = request
        for replica in request.replicas:
            self.ctx.send(replica, message)
        self.ctx.set_timer(("expire", message.request), self._timeout)

    def record_reply(self, request: Request, node: int, versions: Versions) -> None:
        """Count the reply of `node`, once however often it arrives."""
        self.suspected.discard(node)
        request.replies[node] = versions
        if not request.has_quorum and len(request.replies) >= request.needed:
            request.has_quorum = True
            self.handle_quorum(request)

    def expire(self, request_id: RequestId) -> None:
        """Close a request at its timeout, unless a sloppy quorum can try further nodes."""
        request = self.requests[request_id]
        if self._params.sloppy and self._retry_on_fallbacks(request):
            self.ctx.set_timer(("expire", request_id), self._timeout)
            return
        del self.requests[request_id]
        if not request.has_quorum:
            self.handle_timeout(request)

    # Sloppy quorums (§4.6)

    def _retry_on_fallbacks(self, request: Request) -> bool:
        """Suspect the nodes that have not replied, and replace them. Return whether any further node was asked."""
        self.suspected.update([node for node in (*request.replicas, *request.fallbacks) if node not in request.replies])
        if isinstance(request.message, ReadRepair) or request.fallback_rounds == MAX_FALLBACK_ROUNDS:
            return False
        if isinstance(request.message, Read) and request.has_quorum:  # A write still needs its n copies.
            return False
        request.fallback_rounds += 1
        covered = {request.fallbacks.get(node, node) for node in request.replies}
        return self._send_to_fallbacks(request, [replica for replica in request.replicas if replica not in covered])

    def _send_to_fallbacks(self, request: Request, unreachable: Sequence[int]) -> bool:
        """Ask one of the next nodes on the ring in place of each `unreachable` replica. Return whether any was left."""
        if not unreachable:
            return False
        message, ring = request.message, self.ring
        nearest = islice(ring.preference_list(message.key), ring.n, ring.n * (MAX_FALLBACK_ROUNDS + 2))
        unused = [node for node in nearest if node not in request.fallbacks and node not in request.replicas]
        unused.sort(key=lambda node: node in self.suspected)
        for replica, fallback in zip(unreachable, unused, strict=False):
            request.fallbacks[fallback] = replica
            self.ctx.send(fallback, message.but(hint=replica) if isinstance(message, Write) else message)
        return bool(unused)
