"""Client caches under leases (C. Gray and D. Cheriton, "Leases", SOSP 1989).

The server applies a write once every lease holder has approved it, or its lease has expired.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Role, linearizable, liveness, param
from tests.bugs.textbook.scaling import ScaledParams, ScaledScenario

TERM = 10  # seconds
RETRY = 1


class Params(ScaledParams, frozen=True, kw_only=True):
    clients: Annotated[int, param("number of clients", low=1, high=9)] = 3
    operations: Annotated[int, param("operations per client", low=1, high=1000)] = 12
    bug: Annotated[Literal["none", "caches-late-reply", "no-grace-period", "term-from-reply"], param("the bug")] = (
        "none"
    )


class Read(Message):
    request: int


class Data(Message):
    request: int
    value: int | None
    recalls: int


class Write(Message):
    request: int
    value: int


class Written(Message):
    request: int


class Recall(Message):
    number: int


class Approve(Message):
    number: int


class Server(Agent):
    durable = ("value", "recalls", "applied")

    def __init__(self, params):
        self.bug, self.term, self.retry = params.bug, params.scaled(TERM), params.scaled(RETRY)
        self.value = None
        self.recalls = 0  # the number of the latest recall, which voids all leases that were granted before it
        self.applied = {}  # the latest write request of each client that was applied
        self.leases = {}  # when the lease of each client expires
        self.pending = None  # the client and the write that wait for approvals
        self.grace_ends = 0

    def on_restart(self):
        if self.bug != "no-grace-period":
            self.grace_ends = self.ctx.steady + self.term

    def on_read(self, sender, read):
        if self.pending is None:
            self.leases[sender] = self.ctx.steady + self.term
            self.ctx.send(sender, Data(read.request, self.value, self.recalls))

    def on_write(self, sender, write):
        if write.request <= self.applied.get(sender, 0):
            self.ctx.send(sender, Written(write.request))
        elif self.pending is None:
            self.pending = (sender, write)
            self.recalls += 1
            self.on_timer("recall")

    def on_timer(self, name):
        self.leases = {client: expires for client, expires in self.leases.items() if expires > self.ctx.steady}
        for client in self.leases:
            self.ctx.send(client, Recall(self.recalls))
        self.ctx.set_timer("recall", self.retry)
        self.apply_if_approved()

    def on_approve(self, sender, approve):
        if self.pending is not None and approve.number == self.recalls:
            self.leases.pop(sender, None)
            self.apply_if_approved()

    def apply_if_approved(self):
        if self.leases or self.ctx.steady < self.grace_ends:
            return
        client, write = self.pending
        self.value, self.applied[client], self.pending = write.value, write.request, None
        self.ctx.cancel_timer("recall")
        self.ctx.send(client, Written(write.request))


class Client(Agent):
    durable = ("request", "left")

    def __init__(self, params):
        self.bug, self.left, self.request = params.bug, params.operations, 0
        self.term, self.retry, self.pause = params.scaled(TERM), params.scaled(RETRY), params.scaled(4)
        self.operation = self.sending = self.cached = None
        self.asked = self.valid_until = self.recalled = 0

    def on_start(self):
        if self.left:
            self.ctx.set_timer("next", self.rng.below(self.pause))

    def on_timer(self, name):
        if name == "next":
            self.start_operation()
        if self.sending is not None:
            self.ctx.send(self.ctx.peers("server")[0], self.sending)
            self.ctx.set_timer("retry", self.retry)

    def start_operation(self):
        self.left -= 1
        self.request += 1
        self.asked = self.ctx.steady
        if self.rng.below(4) == 0:
            self.sending = Write(self.request, self.id * 1000 + self.request)
            self.operation = self.ctx.invoked("write", "x", self.sending.value)
            return
        self.operation = self.ctx.invoked("read", "x", None)
        if self.cached is not None and self.ctx.steady < self.valid_until:
            self.finish(self.cached.value)
        else:
            self.sending = Read(self.request)

    def on_data(self, sender, data):
        if self.sending is None or data.request != self.request:
            return
        if data.recalls >= self.recalled or self.bug == "caches-late-reply":
            self.cached = data
            self.valid_until = (self.ctx.steady if self.bug == "term-from-reply" else self.asked) + self.term * 9 // 10
        self.finish(data.value)

    def on_written(self, sender, written):
        if self.sending is not None and written.request == self.request:
            self.finish(None)

    def on_recall(self, sender, recall):
        self.recalled = max(self.recalled, recall.number)
        self.cached = None
        self.ctx.send(sender, Approve(recall.number))

    def finish(self, result):
        self.ctx.returned(self.operation, result)
        self.operation = self.sending = None
        self.ctx.cancel_timer("retry")
        self.on_start()


class CacheLeases(ScaledScenario):
    """Clients cache one value under leases, and write through to the server."""

    name = "cache-leases"
    title = "Cache leases"
    goal = "every client has finished"
    Params = Params
    roles = (Role("server", Server, 1), Role("c{}", Client, "clients"))
    invariants = (linearizable(),)
    horizon = 600
    unsafe = ("leave", "skew")  # the paper assumes a bound on clock drift, here 10%

    @liveness
    def all_done(self, sim):
        """Every client eventually finishes."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Client) and (one.left or one.sending))
