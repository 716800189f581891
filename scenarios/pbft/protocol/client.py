"""A PBFT client (Castro & Liskov, OSDI 1999, §4.1).

It sends a request to the primary and waits for f+1 matching replies. After a timeout it sends the request to all
replicas.
"""

from collections.abc import Hashable
from typing import Any, ClassVar

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.ledger import account_of, transfer
from engine.protocols.quorums import highest_reached_by_quorum, value_with_quorum
from engine.protocols.replicated import Request, request_digest, short_digest
from engine.protocols.signing import secret_key
from engine.protocols.workload import part_of
from scenarios.pbft.protocol import former_names, notes, rules
from scenarios.pbft.protocol.messages import Reply
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.participant import Participant

MAX_AMOUNT = 9
MAX_START_DELAY_US = 400 * MILLISECOND  # before a client's first request


def request_timeout(params: PbftParams) -> int:
    """Return the µs without enough matching replies after which a client sends its request to all replicas."""
    return params.timeout_us


class Client(Participant):
    """A client with at most one outstanding request. Further transfers wait in its backlog."""

    durable: ClassVar[tuple[str, ...]] = (
        "timestamp",
        "nonce",
        "generated",
        "completed",
        "pending",
        "sent_at",
        "backlog",
        "arrivals",
        "view",
    )
    display = AgentDisplay(
        Field("pending", f"the request that awaits {rules.REPLY} replies"),
        Field("timestamp", "the number of its latest request (t)"),
        Field("replies", "each replica's result for its request", "results"),
        Field("view", f"the view that {rules.REPORT} replicas have reported"),
        Field("completed", "requests whose result it has accepted"),
        Field("backlog", "requests queued behind the pending one", count=True),
        timers={"ask": "next request", "retransmit": "request timeout"},
    )

    def __init__(self, params: PbftParams) -> None:
        super().__init__(params)
        self.generated = 0  # requests of its own workload, not counting those from `pay` commands
        self.timestamp = 0  # of its last request
        self.nonce = 0  # successful transfers from its account
        self.pending: Request | None = None
        self.sent_at = 0  # when it first sent the pending request, in µs
        self.results: dict[int, str] = {}  # replica → its latest result for the pending request
        self.completed = 0
        self.last_result = ""
        self.backlog: list[tuple[str, int]] = []  # payee's address and amount
        self.arrivals: list[int] = []  # when the pending request and each queued one arrived, in µs
        self.view = 0  # the highest view that f+1 replicas have reported; it determines the primary
        self.replica_views: dict[int, int] = {}  # replica → the highest view in its replies

    def on_start(self) -> None:
        super().on_start()
        if self.pending is not None:
            self.start_retransmit_timer()
        self.schedule_next_request()

    def on_timer(self, name: Hashable) -> None:
        if name == "ask":
            self.generated += 1
            payees = self.ctx.peers("client") or range(self.n)
            payee = self.ctx.name_of(self.rng.choice(payees))
            self.submit(account_of(self.ctx.seed, payee), self.rng.between(1, MAX_AMOUNT))
            self.schedule_next_request()
        elif name == "retransmit" and self.pending is not None:
            self.ctx.note(notes.AsksAll(self.pending.timestamp))
            for replica in range(self.n):
                self.ctx.send(replica, self.pending)
            self.start_retransmit_timer()

    # Requests

    @property
    def has_work(self) -> bool:
        """Whether any request is outstanding, queued or still to be generated."""
        return self.pending is not None or bool(self.backlog) or self.will_generate_more

    @property
    def will_generate_more(self) -> bool:
        """Whether the client's workload has requests left.

        The initial clients share `requests` equally. A client that joins later generates requests only in an endless
        run.
        """
        params = self.params
        if params.is_silent:
            return False
        return not params.requests or self.generated < part_of(params.requests, self.id - self.n, params.clients)

    def schedule_next_request(self) -> None:
        """Set the timer for the next request of the workload, a Poisson process with the parameter `rate`."""
        if not self.will_generate_more:
            return
        if self.generated:
            delay = round(self.rng.exponential(SECOND / self.params.rate))
        else:
            delay = self.rng.below(MAX_START_DELAY_US)
        self.ctx.set_timer("ask", delay)

    def submit(self, payee: str, amount: int) -> None:
        """Queue a transfer of `amount` to the address `payee`, and send it at once if no request is outstanding."""
        self.backlog.append((payee, amount))
        self.arrivals.append(self.ctx.true_time)
        if self.pending is None:
            self.send_next_request()

    def send_next_request(self) -> None:
        """Send the oldest queued transfer to the presumed primary."""
        self.timestamp += 1
        self.pending = request = self.make_request(*self.backlog.pop(0))
        self.sent_at = self.ctx.true_time
        self.results = {}
        self.ctx.note(notes.Asked(request.timestamp, short_digest(request_digest(request))))
        self.ctx.send(self.primary_of(self.view), request)
        self.start_retransmit_timer()

    def make_request(self, payee: str, amount: int) -> Request:
        """Return a signed request, with the current timestamp, for the next transfer from this client's account."""
        signed = transfer(secret_key(self.ctx.seed, self.name), payee, amount, 0, self.nonce)
        return self.with_authentication(Request(signed, self.timestamp, self.id))

    def start_retransmit_timer(self) -> None:
        self.ctx.set_timer("retransmit", request_timeout(self.params))

    # Replies

    def on_message(self, sender: int, message: Any) -> None:
        """Count a reply towards the f+1 matching results, and track the current view (§4.1)."""
        if not isinstance(message, Reply):
            return
        if not self.is_authentic(message):
            self.record_rejection(message)
            return
        self.replica_views[message.replica] = max(message.view, self.replica_views.get(message.replica, 0))
        # A faulty replica can report any view, so only one that f+1 replicas have reached counts.
        self.view = max(self.view, highest_reached_by_quorum(self.replica_views.values(), self._quorums.report))
        pending = self.pending
        if pending is None or (message.timestamp, message.client) != (pending.timestamp, self.id):
            return
        self.results[message.replica] = message.result
        result = value_with_quorum(self.results.values(), self._quorums.reply)
        if result is not None:
            self.accept_result(result)

    def accept_result(self, result: str) -> None:
        """Complete the pending request with `result`, which f+1 replicas, and so a correct one, have returned."""
        latency = self.ctx.true_time - self.sent_at
        self.pending = None
        self.results = {}
        self.last_result = result
        self.ctx.cancel_timer("retransmit")
        self.completed += 1
        self.nonce += result == "paid"
        self.ctx.note(notes.Answered(self.timestamp, result, latency, latency > request_timeout(self.params)))
        del self.arrivals[:1]
        if self.backlog:
            self.send_next_request()

    renamed_attributes = former_names.CLIENT
