"""A client: it runs one get, put or delete at a time (§4.5), and repairs the replicas that it reads from (§5).

A get reads from r replicas. A put or delete first does the same to obtain its context, and then writes to w replicas.
As in §6.4, the client is its own coordinator: it contacts the replicas and counts their replies.
"""

from collections.abc import Sequence
from itertools import islice
from string import ascii_uppercase
from typing import Any, Literal

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.messages import Read, ReadRepair, ReadReply, RequestId, Write, WriteAck
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.ring import Ring, current_membership, ring_of
from scenarios.quorum.protocol.versions import CausalContext, Versions, reconcile_all

MAX_PAUSE = 86_400.0  # seconds
MAX_FALLBACK_ROUNDS = 3


class Call(Struct, frozen=True):
    """An operation that a client is asked to run. Only a put has a value."""

    name: Literal["get", "put", "delete"]
    key: str
    value: str | None = None

    def __str__(self) -> str:
        return f"{self.name} {self.key}" if self.value is None else f"{self.name} {self.key} {self.value}"


class Operation(Struct):
    """A call in progress. `number` identifies it in messages and in the history that the checkers read."""

    call: Call
    number: int
    started: int
    is_writing: bool = False


class Request(Struct):
    """A phase of an operation. It stays open after its quorum until it times out, to handle the other replicas."""

    message: Read | Write | ReadRepair
    replicas: Sequence[int]
    needed: int
    replies: dict[int, Versions] = {}  # by node; an ack has no versions
    fallbacks: dict[int, int] = {}  # the replica that each fallback node stands in for
    fallback_rounds: int = 0
    has_quorum: bool = False


class Client(Agent):
    """A client that runs the user's calls in order, and generates its own while it has none."""

    durable = ("contexts", "generated")
    display = AgentDisplay(
        Field(
            "operation",
            "the get, put or delete in progress",
            format=lambda value, formatter: formatter.text(value and value.call),
        ),
        Field(
            "phase",
            "reading from R or writing to W replicas",
            lambda agent: agent.operation and ("write" if agent.operation.is_writing else "read"),
        ),
        Field("lastOperation", "its latest operation that has ended", "last_call"),
        Field("lastResult", "the versions that it read or wrote", "last_result"),
        Field("suspected", "nodes that missed their last request"),
        Field("queued", "operations that wait for their turn", "queue", count=True),
        timers={
            "generate": "next operation",
            "expire": lambda name, _: f"timeout of request {name[1][0]}/{name[1][1]}",
        },
        formats={
            "agent": "writer replicas suspected",
            "time": "timestamp written_at started arrivals",
        },
    )

    def __init__(self, params: QuorumParams) -> None:
        self._params = params
        self._timeout = round(params.timeout * SECOND)
        self.requests: dict[RequestId, Request] = {}
        self.suspected: set[int] = set()  # the nodes that did not answer their last request (§4.8.3)
        self.contexts: dict[str, CausalContext] = {}
        self.generated = 0
        self.queue: list[Call] = []
        self.arrivals: list[int] = []  # when the running operation and each queued one arrived, in µs
        self.operation: Operation | None = None
        self.last_call: Call | None = None
        self.last_result: Versions | None = None  # None after a timeout
        self._last_get: Request | None = None  # the read phase of the latest get, whose late replies are repaired
        self._last_failure: RequestId | None = None

    @property
    def ring(self) -> Ring:
        """The current ring."""
        return ring_of(current_membership(self.ctx, self._params))

    def on_start(self) -> None:
        self._start_next()

    def on_timer(self, name: Any) -> None:
        match name:
            case "generate":
                self.generate()
            case "expire", request_id:
                self.expire(request_id)
            case _:
                raise unknown_timer(self, name)

    def on_crash(self) -> None:
        if self.operation is not None:
            self._abandon(self.operation)

    # Workload

    @property
    def has_load_left(self) -> bool:
        """Whether the client will generate further operations."""
        params = self._params
        return bool(params.rate) and (not params.operations or self.generated < params.operations)

    @property
    def has_work(self) -> bool:
        """Whether the client is running an operation or will start one."""
        return self.operation is not None or self.has_load_left

    def submit(self, call: Call) -> None:
        """Run `call` after the calls that were submitted before it."""
        self.queue.append(call)
        self.arrivals.append(self.ctx.true_time)
        self._start_next()

    def _start_next(self) -> None:
        if self.operation is not None:
            return
        if self.queue:
            self.ctx.cancel_timer("generate")
            self._start(self.queue.pop(0))
        elif self.has_load_left:
            pause = self.rng.exponential(min(MAX_PAUSE, 1 / self._params.rate))
            self.ctx.set_timer("generate", round(pause * SECOND))

    def generate(self) -> None:
        """Start a random operation on a random key."""
        params, rng = self._params, self.rng
        self.generated += 1
        self.arrivals.append(self.ctx.true_time)
        key = f"k{1 + rng.below(params.keys)}"
        if not rng.chance(params.write_share):
            self._start(Call("get", key))
        elif rng.chance(params.delete_share):
            self._start(Call("delete", key))
        else:
            letter = ascii_uppercase[(self.id - params.nodes) % len(ascii_uppercase)]
            self._start(Call("put", key, f"{letter}{self.generated}"))

    # Operations

    def _start(self, call: Call) -> None:
        if call.name == "get":
            number = self.ctx.invoked("read", call.key)
            self.ctx.note(notes.GetStarted(call.key))
        else:
            number = self.ctx.invoked("write", call.key, call.value)
        self.operation = Operation(call, number, self.ctx.true_time)
        self.send_to_replicas(Read((number, "read"), call.key), self._params.r)

    def on_read_reply(self, sender: int, reply: ReadReply) -> None:
        request = self.requests.get(reply.request)
        if request is None:
            if reply.request == self._last_failure:
                self._last_failure = None
                self.ctx.note(notes.LateReply())
        elif sender not in request.replies:
            is_after_quorum = request.has_quorum
            self.record_reply(request, sender, reply.versions)
            if is_after_quorum and request is self._last_get:
                self._repair_in_background(request)

    def on_write_ack(self, sender: int, ack: WriteAck) -> None:
        request = self.requests.get(ack.request)
        if request is not None and not isinstance(request.message, Read):  # A background repair has the read's id.
            self.record_reply(request, sender, ())

    def handle_quorum(self, request: Request) -> None:
        """Continue the operation whose `request` has just received the replies that it needs."""
        operation, message = self.operation, request.message
        assert operation is not None
        if not isinstance(message, Read):
            self._finish(operation, message.versions)
        elif operation.call.name == "get":
            self._complete_get(operation, request)
        else:
            self._write(operation, request)

    def handle_timeout(self, request: Request) -> None:
        """Continue or abandon the operation whose `request` has timed out without a quorum."""
        operation = self.operation
        assert operation is not None
        call, needed = operation.call, request.needed
        if call.name != "get" and not operation.is_writing:
            needed = self._params.w
            if len(request.replies) >= needed:  # A write needs only w replicas; a partial context will do.
                self._write(operation, request)
                return
        self._abandon(operation)
        self.last_call, self.last_result = call, None
        self._last_failure = request.message.request
        self.ctx.note(notes.TimedOut(call.name, call.key, len(request.replies), needed))
        del self.arrivals[:1]
        self._start_next()

    def _write(self, operation: Operation, read: Request) -> None:
        """Write a version that supersedes the replies to `read`."""
        call = operation.call
        context = self.context_of(call.key)
        context.observe(reconcile_all(read.replies.values()))
        version = context.new_version(call.value, self.id, self.ctx.now, self.ctx.true_time)
        operation.is_writing = True
        self.send_to_replicas(Write((operation.number, "write"), call.key, (version,)), self._params.w)

    def context_of(self, key: str) -> CausalContext:
        """Return the client's context for `key`."""
        if key not in self.contexts:
            self.contexts[key] = CausalContext()
        return self.contexts[key]

    def _finish(self, operation: Operation, versions: Versions) -> None:
        """End `operation`, which has read or written `versions`."""
        call, latency = operation.call, self.ctx.true_time - operation.started
        self.operation, self.last_call, self.last_result = None, call, versions
        if call.name != "get":
            (version,) = versions
            self.ctx.returned(operation.number, None, version.written_at)
            self.ctx.note(notes.Wrote(call.key, call.value, version.timestamp, latency, version))
        else:
            self.context_of(call.key).observe(versions)
            # The checkers model a register, so they get the sibling that was written last.
            value, written_at = (versions[-1].value, versions[-1].written_at) if versions else (None, None)
            self.ctx.returned(operation.number, value, written_at)
            self.ctx.note(notes.Got(call.key, versions, latency))
        del self.arrivals[:1]
        self._start_next()

    def _abandon(self, operation: Operation) -> None:
        self.operation = None
        if operation.is_writing:  # Nothing undoes the write at the replicas that it has reached.
            self.ctx.gave_up(operation.number)
        else:
            self.ctx.failed(operation.number)

    # Quorum requests (§4.5)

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

    # Read repair (§5)

    def _complete_get(self, operation: Operation, read: Request) -> None:
        """Return the reconciled replies, once the replicas among them that were behind have been repaired.

        Without that wait, this get could return a write that has reached one replica, and the next get could miss it.
        """
        versions = reconcile_all(read.replies.values())
        if self._params.read_repair:
            self._last_get = read
            if stale := self.take_stale_replicas(read, versions):
                repair = ReadRepair((operation.number, "repair"), operation.call.key, versions)
                self.send_request(Request(repair, stale, len(stale)))
                return
        self._finish(operation, versions)

    def _repair_in_background(self, read: Request) -> None:
        """Repair the replicas that a reply after the quorum shows to be behind. Their acks are ignored."""
        versions = reconcile_all(read.replies.values())
        for replica in self.take_stale_replicas(read, versions):
            self.ctx.send(replica, ReadRepair(read.message.request, read.message.key, versions))

    def take_stale_replicas(self, read: Request, versions: Versions) -> list[int]:
        """Return the replicas whose replies differ from `versions`, and record them as up to date."""
        stale = [node for node, reply in read.replies.items() if reply != versions and node in read.replicas]
        for node in stale:
            read.replies[node] = versions
        return stale
