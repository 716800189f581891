"""The interfaces of workloads and their checkers."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any, ClassVar, get_origin

import msgspec
from msgspec import Struct

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.protocol import Body, brief, unexpected_field

ROUND_TRIP_ALLOWANCE = 10  # the default timeout is at least this multiple of the latency
MAX_INTERIM_CALLS = 2_000  # A longer history is checked only at the end, because each check reads all of it.
NO_FINAL_READ = "no node answered a final read"


class ClientState(Struct):
    """The state that a client keeps between requests."""

    index: int = 0  # among all clients
    now: int = 0  # the time of its latest request, in µs
    values_used: int = 0
    last_seen: dict[Any, int] = {}  # by key: a value or an offset
    follow_up: Body | None = None  # a request that must come next
    final_requests: int = 0
    has_finished_final_reads: bool = False


class HistoryChecker:
    """Receives each call as it starts and ends. Its attributes must be plain data, because checkpoints store them."""

    def on_invoke(self, call: Call) -> None:
        """Record the start of `call`."""

    def on_complete(self, call: Call) -> Violation | None:
        """Record the end of `call`. Return a violation if one is certain now."""
        return None

    def finish(self) -> Violation | str:
        """Check the whole history. Return a violation, the reason why there is no verdict, or an empty string."""
        return ""


class BatchChecker(HistoryChecker):
    """A checker that analyses the whole history, each time it has grown by a quarter and at the end.

    A long history is analysed only at the end, because the nodes would have to wait, and requests could time out.
    """

    def __init__(self) -> None:
        self.calls: dict[tuple[str, int], Call] = {}
        self.next_check = 1

    def check(self, calls: Sequence[Call]) -> Violation | None:
        """Return a violation in `calls`, which are in order of their start. Some may be pending."""
        raise NotImplementedError

    def on_invoke(self, call: Call) -> None:
        self.calls[call.id] = call

    def on_complete(self, call: Call) -> Violation | None:
        self.calls[call.id] = call
        if not self.next_check <= len(self.calls) <= MAX_INTERIM_CALLS:
            return None
        self.next_check = len(self.calls) * 5 // 4 + 1
        return self.check(list(self.calls.values()))

    def finish(self) -> Violation | str:
        return self.check(list(self.calls.values())) or ""


class Workload:
    """Generates requests and validates replies. It has no state; each client has a `ClientState`."""

    invariant: ClassVar[str]
    help: ClassVar[str]
    replies: ClassVar[Mapping[str, Mapping[str, Any]]]
    """For each type of request, the fields of its successful reply and their types."""
    default_timeout: ClassVar[int] = 5 * SECOND
    has_final_reads: ClassVar[bool] = False
    max_final_failures: ClassVar[int] = 3
    """The number of failed final reads after which a client gives up."""

    def __init__(self, params: NodeParams) -> None:
        self.params = params
        default = max(self.default_timeout, round(ROUND_TRIP_ALLOWANCE * params.latency * SECOND))
        self.timeout = round(params.timeout * SECOND) or default

    @property
    def recovery_s(self) -> float:
        """The seconds between the time limit and the final reads."""
        return self.params.recovery if self.has_final_reads else 0.0

    def new_checker(self) -> HistoryChecker:
        raise NotImplementedError

    def new_client_state(self) -> ClientState:
        return ClientState()

    def setup_requests(self) -> list[Body]:
        """Return the requests that each process gets after `init`."""
        return []

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        raise NotImplementedError

    def final_request(self, client: ClientState, generator: Generator) -> Body | None:
        """Return the client's next final read, or None if it is done."""
        return {"type": "read"} if self.has_final_reads and not client.has_finished_final_reads else None

    def final_request_delay(self, client: ClientState) -> int:
        """Return the µs that the client waits before its next final read."""
        return 0

    def on_success(self, client: ClientState, call: Call, generator: Generator) -> None:
        """Update `client` after a successful call."""
        client.has_finished_final_reads = call.is_final

    def on_failure(self, client: ClientState, call: Call) -> None:
        """Update `client` after a call that failed or timed out."""

    def answering_errors(self, request: Body) -> Collection[int]:
        """Return the error codes that are a regular result of `request`, such as a failed comparison."""
        return ()

    def with_defaults(self, request: Body, reply: Body) -> Body:
        """Return `reply` as Maelstrom reads it: null is an empty list, and an error without a code is indefinite.

        Go encodes an empty slice as null, and its Maelstrom library omits the error code 0.
        """
        if reply.get("type") == "error":
            return reply if reply.get("code") is not None else {**reply, "code": 0}
        lists = [name for name, kind in self.replies[request["type"]].items() if get_origin(kind) is list]
        return reply | {name: [] for name in lists if name in reply and reply[name] is None}

    def check_reply(self, request: Body, reply: Body) -> str:
        """Return what is wrong with the form of `reply`, or an empty string."""
        expected = f"{request['type']}_ok"
        if reply.get("type") not in (expected, "error"):
            return f"expected the type {expected} or error, found {brief(reply.get('type'))}"
        fields = {"code": int} if reply["type"] == "error" else self.replies[request["type"]]
        for name, kind in {"in_reply_to": int, **fields}.items():
            if name not in reply:
                return f"the field {name} is missing"
            try:
                msgspec.convert(reply[name], kind)
            except msgspec.ValidationError as error:
                return f"the field {name} is invalid ({error})"
        is_closed = self.params.dialect == "maelstrom" and reply["type"] != "error"
        return unexpected_field(reply, fields) if is_closed else ""

    def advice_on(self, reply: Body) -> str:
        """Return a warning about a successful `reply` that is tolerated but wrong, or an empty string."""
        return ""

    def unique_value(self, client: ClientState) -> int:
        """Return an integer that no client has used before."""
        client.values_used += 1
        return (client.values_used - 1) * self.params.client_count + client.index

    def first_active_key(self, client: ClientState, requests_per_key: int) -> int:
        """Return the lowest key in use. It rises with time, which keeps each key's history and evidence short."""
        return int(client.now * self.params.rate) // (SECOND * requests_per_key)
