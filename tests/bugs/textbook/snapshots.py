"""Snapshots of a bank (K. M. Chandy and L. Lamport, "Distributed Snapshots", TOCS 1985).

The branches transfer money over reliable FIFO links. A crash loses the branch's part of the current snapshot, so
the initiator abandons a snapshot after a timeout and starts the next one.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, protocols, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

BALANCE = 100  # of each branch at the start
INTERVAL = 20  # seconds
TIMEOUT = 15


class Params(ScaledParams, frozen=True, kw_only=True):
    branches: Annotated[int, param("number of branches besides the initiator", low=1, high=9)] = 2
    latency: Latency = 0.03
    transfers: Annotated[int, param("transfers per branch", low=1, high=1000)] = 15
    snapshots: Annotated[int, param("snapshots to complete", low=1, high=100)] = 3
    bug: Annotated[Literal["none", "unordered-markers", "counts-old-marker", "no-timeout"], param("the bug")] = "none"


class Transfer(Message):
    amount: int


class Marker(Message):
    snapshot: int


class Report(Message):
    snapshot: int
    amount: int


class Completed(Note):
    snapshot: int
    total: int
    event_text = "{who} completed snapshot {snapshot}, with a total of {total}."


class Branch(Agent):
    durable = ("links", "balance", "left", "snapshot")

    def __init__(self, params):
        self.bug, self.left, self.pause = params.bug, params.transfers, params.scaled(8)
        self.links = protocols.Links(params.scaled(1))
        self.balance = BALANCE
        self.snapshot = 0  # the latest snapshot for which this branch has recorded its balance
        self.recorded = 0  # that balance, plus the transfers that were in flight
        self.recording = []  # the branches whose markers have not arrived

    def on_start(self):
        self.links.send_again(self.ctx)
        self.schedule_transfer()

    def schedule_transfer(self):
        if self.left:
            self.ctx.set_timer("transfer", self.rng.below(self.pause))

    def on_timer(self, name):
        if name != "transfer":
            self.links.send_again(self.ctx)
            return
        amount = 1 + self.rng.below(9)
        self.balance -= amount
        self.left -= 1
        self.links.send(self.ctx, self.rng.choice(self.ctx.peers()), Transfer(amount))
        self.schedule_transfer()

    def on_numbered(self, sender, numbered):
        for message in self.links.take(self.ctx, sender, numbered):
            self.on_message(sender, message)

    def on_arrived(self, sender, arrived):
        self.links.settle(sender, arrived)

    def on_transfer(self, sender, transfer):
        self.balance += transfer.amount
        if sender in self.recording:
            self.recorded += transfer.amount

    def record(self, snapshot):
        self.snapshot, self.recorded, self.recording = snapshot, self.balance, list(self.ctx.peers())
        for branch in self.recording:
            if self.bug == "unordered-markers":
                self.ctx.send(branch, Marker(snapshot))
            else:
                self.links.send(self.ctx, branch, Marker(snapshot))

    def on_marker(self, sender, marker):
        if marker.snapshot > self.snapshot:
            self.record(marker.snapshot)
        if sender in self.recording and (marker.snapshot == self.snapshot or self.bug == "counts-old-marker"):
            self.recording.remove(sender)
            if not self.recording:
                self.submit(Report(self.snapshot, self.recorded))

    def submit(self, report):
        self.links.send(self.ctx, self.ctx.peers("initiator")[0], report)


class Initiator(Branch):
    durable = (*Branch.durable, "needed")

    def __init__(self, params):
        super().__init__(params)
        self.needed, self.interval, self.timeout = params.snapshots, params.scaled(INTERVAL), params.scaled(TIMEOUT)
        self.reports = {}  # the amounts that the branches have reported for the current snapshot

    def on_start(self):
        super().on_start()
        self.schedule_snapshot()

    def schedule_snapshot(self):
        if self.needed:
            self.ctx.set_timer("snapshot", self.interval)

    def on_timer(self, name):
        if name != "snapshot":
            super().on_timer(name)
            return
        self.reports = {}
        self.record(self.snapshot + 1)
        if self.bug != "no-timeout":
            self.ctx.set_timer("snapshot", self.timeout)

    def submit(self, report):
        self.on_report(self.id, report)

    def on_report(self, sender, report):
        if report.snapshot != self.snapshot:
            return
        self.reports[sender] = report.amount
        if len(self.reports) > len(self.ctx.peers()):
            self.needed -= 1
            self.ctx.note(Completed(self.snapshot, sum(self.reports.values())))
            self.ctx.cancel_timer("snapshot")
            self.schedule_snapshot()


class Snapshots(ScaledScenario):
    """An initiator counts the money in a bank while the branches transfer it."""

    name = "snapshots"
    title = "Chandy-Lamport snapshots"
    goal = "every snapshot is complete"
    Params = Params
    roles = (Role("initiator", Initiator, 1), Role("b{}", Branch, "branches"))
    horizon = 1200
    unsafe = ("leave", "join")  # the paper has a fixed graph of processes

    @safety(Completed)
    def conservation(self, sim, noted, memory):
        """A snapshot contains all the money, once."""
        found, expected = noted.data.total, BALANCE * len(sim.agents)
        return "" if found == expected else f"snapshot {noted.data.snapshot} contains {found} instead of {expected}"

    @liveness
    def all_complete(self, sim):
        """The initiator eventually completes its snapshots."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Initiator) and one.needed)
