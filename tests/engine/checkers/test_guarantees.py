"""Consistency guarantees, checked during a run."""

from typing import Any

from engine.base.duration import MILLISECOND
from engine.base.viewdata.main_view import Lifelines
from engine.checkers.checker import check_history
from engine.checkers.guarantees import (
    linearizable,
    monotonic_reads,
    monotonic_writes,
    read_your_writes,
    sequential,
    writes_follow_reads,
)
from engine.checkers.operations import Operation
from engine.checkers.sessions import SessionChecker, SessionGuarantee
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.messages import Message
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from engine.views.framing import Framer


class ClientRequest(Message):
    call: str
    value: int | None


class Response(Message):
    value: int | None


class Replicate(Message):
    value: int | None


class Server(Agent):
    """A replica that replicates each write asynchronously."""

    def __init__(self, params: Any) -> None:
        self.value: int | None = None

    def on_client_request(self, sender: int, ask: ClientRequest) -> None:
        if ask.call == "write":
            self.value = ask.value
            self.ctx.send(1 - self.id, Replicate(ask.value))
        self.ctx.send(sender, Response(self.value))

    def on_replicate(self, sender: int, copy: Replicate) -> None:
        self.value = copy.value


class Client(Agent):
    """A client that alternately writes to one server and reads from the other."""

    durable = ("operation", "turn")

    def __init__(self, params: Any) -> None:
        self.operation, self.turn = 0, 0

    def on_start(self) -> None:
        self.ctx.set_timer("ask", 100 * MILLISECOND)

    def on_timer(self, name: Any) -> None:
        self.turn += 1
        call = "write" if self.turn % 2 else "read"
        value = self.turn if call == "write" else None
        self.operation = self.ctx.invoked(call, "x", value)
        self.ctx.send(self.turn % 2, ClientRequest(call, value))

    def on_response(self, sender: int, answer: Response) -> None:
        self.ctx.returned(self.operation, answer.value if self.turn % 2 == 0 else None)
        self.ctx.set_timer("ask", 100 * MILLISECOND)


class Mirrors(Scenario):
    """Two servers with asynchronous replication."""

    name, title = "mirrors", "Mirrors"
    roles = (Role("server-{}", Server, 2), Role("client-{}", Client, 1))
    invariants = (
        linearizable(),
        sequential(),
        read_your_writes(),
        monotonic_reads(),
        monotonic_writes(),
        writes_follow_reads(),
    )


def verdicts(sim: Simulation) -> dict[str, bool | None]:
    return {invariant["name"]: invariant["holds"] for invariant in sim.invariants()}


def test_timely_replication_satisfies_all_guarantees() -> None:
    sim = Simulation(Mirrors(), 1)
    sim.run(until=10.0)
    assert sim.operations.count > 40
    assert set(verdicts(sim).values()) == {True}


def test_a_partitioned_replica_violates_guarantees_with_a_counterexample() -> None:
    sim = Simulation(Mirrors(), 1)
    sim.apply("at 1s loss 100% server-1 - server-2")
    sim.run(until=3.0)
    assert verdicts(sim) == {
        "linearizable": False,
        "sequential": False,
        "read-your-writes": False,
        "monotonic-reads": True,
        "monotonic-writes": True,
        "writes-follow-reads": True,
    }
    details = {invariant["name"]: invariant["detail"] for invariant in sim.invariants()}
    assert details["read-your-writes"].endswith("client-1: read x → 5, although it had since written 7")
    counterexample = sim.operations.counterexamples["linearizable"]
    anomaly = counterexample.anomaly
    assert str(anomaly.operation) == "read x → 5"
    assert [str(op) for op in counterexample.operations if op.number in anomaly.order][-2:] == [
        "read x → 5",
        "write x 7",
    ]


def test_checkers_are_restored_from_a_checkpoint() -> None:
    sim = Simulation(Mirrors(), 1)
    sim.apply("at 2s loss 100% server-1 - server-2")
    sim.run(until=1.95)
    checkpoint = sim.checkpoint()
    sim.run(until=4.0)
    first = sim.invariants()
    sim.restore(checkpoint)
    assert set(verdicts(sim).values()) == {True}
    sim.run(until=4.0)
    assert sim.invariants() == first
    assert first[0]["holds"] is False


def operation(number: int, client: int, call: str, value: Any, version: int | None = None) -> Operation:
    """Build an operation that overlaps no operation with another number."""
    argument, result = (value, None) if call == "write" else (None, value)
    time = 10 * number
    return Operation(number, client, call, "x", argument, time, time, result, time + 5, time + 5, version, "returned")


def violation(guarantee: SessionGuarantee, *history: Operation) -> str:
    verdict = check_history(SessionChecker(guarantee), history)
    return verdict if isinstance(verdict, str) else verdict.reason


def test_a_writer_must_not_read_an_older_value() -> None:
    first, other = operation(1, 1, "write", 5), operation(2, 2, "write", 6)
    assert violation("read-your-writes", first, operation(3, 1, "read", None)) == "although it had since written 5"
    assert violation("read-your-writes", first, other, operation(3, 1, "read", 6)) == ""
    assert violation("read-your-writes", first, other, operation(3, 2, "read", 5)) == "although it had since written 6"
    assert violation("read-your-writes", first, other, operation(3, 3, "read", 5)) == ""


def test_reads_must_be_monotonic() -> None:
    writes = operation(1, 1, "write", 5), operation(2, 2, "write", 6)
    reads = operation(3, 3, "read", 6), operation(4, 3, "read", 5)
    assert violation("monotonic-reads", *writes, *reads) == "although it had already read the newer value 6"
    assert violation("monotonic-reads", *writes, reads[0], operation(4, 4, "read", 5)) == ""


def test_a_clients_writes_must_take_effect_in_its_order() -> None:
    seen = operation(3, 3, "read", 6), operation(4, 3, "read", 5)
    reason = "after reading 6, which the same writer wrote later"
    assert violation("monotonic-writes", operation(1, 1, "write", 5), operation(2, 1, "write", 6), *seen) == reason
    assert violation("monotonic-writes", operation(1, 1, "write", 5), operation(2, 2, "write", 6), *seen) == ""
    reason = "which took effect before 5, a value that the client had already written"
    assert violation("monotonic-writes", operation(1, 1, "write", 5, 9), operation(2, 1, "write", 6, 8)) == reason


def test_a_write_must_follow_the_values_that_its_client_read() -> None:
    before = operation(1, 1, "write", 5), operation(2, 2, "read", 5), operation(3, 2, "write", 6)
    seen = operation(4, 3, "read", 6), operation(5, 3, "read", 5)
    reason = "after reading 6, whose writer had already read 5"
    assert violation("writes-follow-reads", *before, *seen) == reason
    assert violation("writes-follow-reads", before[0], before[2], *seen) == ""


def test_a_counterexample_is_drawn_as_bars_that_link_to_their_messages() -> None:
    sim = Simulation(Mirrors(), 1)
    sim.apply("at 1s loss 100% server-1 - server-2")
    sim.run(until=2.0)
    framer = Framer(sim)
    view = next(part for part in framer.main_view().parts if isinstance(part, Lifelines))
    assert view.title == "linearizable: ✕ read x → 5, which no valid order explains"
    bars = [bar for line in view.lines for bar in line.stretches]
    assert [(bar.name, bar.about, bar.outcome) for bar in bars[-2:]] == [
        ("#7", "write x 7", "7"),
        ("#8", "read x → 5", "✕"),
    ]
    framer.trace_back("#8", 0, sim.trace.event)
    client, server = sim.ids["client-1"], sim.ids["server-1"]
    assert [cause.way for cause in framer.causes] == [(client, server), (server, client)]
