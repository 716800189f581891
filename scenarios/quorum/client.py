"""A client: it runs one get, put or delete at a time (§4.5), and repairs the replicas that it reads from (§5).

A get reads from r replicas. A put or delete first does the same to obtain its context, and then writes to w replicas.
"""

from __future__ import annotations

from string import ascii_uppercase
from typing import Any, Literal

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.quorum import notes
from scenarios.quorum.coordinator import Coordinator, Request
from scenarios.quorum.messages import Read, ReadRepair, ReadReply, RequestId, Write, WriteAck
from scenarios.quorum.params import QuorumParams
from scenarios.quorum.versions import CausalContext, Versions, reconcile_all

MAX_PAUSE = 86_400.0  # seconds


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


class Client(Coordinator):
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
            "time": "timestamp written_at started",
        },
    )

    def __init__(self, params: QuorumParams) -> None:
        super().__init__(params)
        self.contexts: dict[str, CausalContext] = {}
        self.generated = 0
        self.queue: list[Call] = []
        self.operation: Operation | None = None
        self.last_call: Call | None = None
        self.last_result: Versions | None = None  # None after a timeout
        self._last_get: Request | None = None  # the read phase of the latest get, whose late replies are repaired
        self._last_failure: RequestId | None = None

    def on_start(self) -> None:
        self._start_next()

    def on_timer(self, name: Any) -> None:
        match name:
            case "generate":
                self.generate()
            case _:
                super().on_timer(name)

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
        operation, message = self.operation, request.message
        assert operation is not None
        if not isinstance(message, Read):
            self._finish(operation, message.versions)
        elif operation.call.name == "get":
            self._complete_get(operation, request)
        else:
            self._write(operation, request)

    def handle_timeout(self, request: Request) -> None:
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
        self._start_next()

    def _abandon(self, operation: Operation) -> None:
        self.operation = None
        if operation.is_writing:  # Nothing undoes the write at the replicas that it has reached.
            self.ctx.gave_up(operation.number)
        else:
            self.ctx.failed(operation.number)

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
