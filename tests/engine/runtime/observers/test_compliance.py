"""The compliance monitor reports each kind of breach, and nothing that it cannot be sure of."""

import pickle

import pytest

from engine.declarations.envelope import Envelope
from engine.runtime.observers import compliance as monitor_module
from engine.runtime.observers.compliance import ComplianceMonitor
from swarmscope import SECOND, Role, Simulation, simulate
from tests.engine.declarations.compliance.support import (
    C1,
    C2,
    S1,
    Changed,
    Client,
    Get,
    PackedGet,
    Store,
    TimedValue,
    Undeclared,
    Value,
    Watch,
)
from tests.support.compliance import breaches, deliveries
from tests.support.paths import ROOT


@pytest.fixture
def monitor() -> ComplianceMonitor:
    return ComplianceMonitor(Simulation(Store()))


@pytest.mark.parametrize(
    ("source", "target", "message", "report"),
    [
        (C1, S1, "hello", "c1 sent text to s1, but the Store protocol has no such message."),
        (S1, C1, Get(1), "s1 sent get to c1, but only the role client may send it, not server."),
        (C1, C2, Get(1), "c1 sent get to c2, but the role client may send it only to the role server, not client."),
        (C1, S1, Get("1"), "c1 sent get to s1, but its field number is '1' (expected int, got str)."),
        (C1, S1, Get(-1), "c1 sent get to s1, but its field number is -1 (expected int >= 0)."),
        (C1, S1, Get(1, (2,)), "c1 sent get to s1, but its field keys is (2,) (expected str, got int - at $[0])."),
        (
            S1,
            C1,
            Value(1),
            "s1 sent value to c1, but it answers no request: s1 has received no get or packed-get with number 1 "
            "from that agent.",
        ),
        (
            C1,
            S1,
            PackedGet(1),
            "c1 sent packed-get to s1, but the receiver runs version 1, and only version 2 or later can read it.",
        ),
        (S1, C1, Envelope("ack", None, 7), "s1 sent ack to c1, but it answers no request from c1."),
    ],
)
def test_a_breach_is_described(
    monitor: ComplianceMonitor, source: int, target: int, message: object, report: str
) -> None:
    assert monitor.check(source, target, message) == report


def test_a_reply_needs_a_request_with_its_key_from_its_receiver(monitor: ComplianceMonitor) -> None:
    assert monitor.check(C1, S1, Get(1, context=object())) is None
    assert [monitor.check(S1, C1, reply) for reply in (Value(1), Value(1), TimedValue(1))] == [None] * 3
    assert monitor.check(S1, C1, Value(2))
    assert monitor.check(S1, C2, Value(1))


def test_an_envelope_is_checked_with_its_body(monitor: ComplianceMonitor) -> None:
    assert monitor.check(C1, S1, Envelope("request", Get(1), 7)) is None
    assert monitor.check(S1, C1, Envelope("reply", Value(1), 7)) is None
    assert monitor.check(S1, C1, Envelope("reply", Value(1), 8))
    assert monitor.check(S1, C1, Envelope("topic", Get(1)))
    assert monitor.check(S1, S1, Envelope("flood", Get(1), origin=C1)) is None


def test_a_monitor_that_starts_late_checks_everything_but_replies() -> None:
    sim = Simulation(Store())
    sim.agents[C1].ctx.send(S1, Get(1))
    sim.run()
    monitor = ComplianceMonitor(sim)
    assert monitor.check(S1, C1, Value(1)) is None
    assert monitor.check(C1, C2, Get(1))


def test_after_a_gap_only_immediate_replies_sent_since_are_checked(monitor: ComplianceMonitor) -> None:
    monitor.skip()
    assert monitor.check(S1, C1, Value(1), sent=200) is None
    monitor.resume(100)
    assert monitor.check(S1, C1, Value(1)) is None
    assert monitor.check(S1, C1, Value(1), sent=100) is None
    assert monitor.check(S1, C1, Changed(), sent=101) is None
    assert monitor.check(S1, C1, Value(1), sent=101)


def test_the_state_is_bounded_and_overflow_causes_no_report(
    monitor: ComplianceMonitor, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(monitor_module, "MAX_REQUESTS", 10)
    for number in range(100):
        monitor.check(C1, S1, Get(number))
    assert len(pickle.dumps(monitor.state())) < 100
    assert monitor.check(S1, C1, Value(0)) is None
    assert monitor.check(S1, C2, Value(0))


def test_a_saved_state_is_restored(monitor: ComplianceMonitor) -> None:
    monitor.check(C1, S1, Watch())
    saved = pickle.dumps(monitor.state())
    monitor.check(C2, S1, Watch())
    monitor.load(pickle.loads(saved))
    assert monitor.check(S1, C1, Changed()) is None
    assert monitor.check(S1, C2, Changed())


def test_the_receivers_version_at_the_time_of_delivery_counts() -> None:
    sim = simulate(Store, script="at 1s upgrade s1 2\nat 2s upgrade s1 1", until=3)
    monitor = ComplianceMonitor(sim)
    reports = [monitor.check(C1, S1, PackedGet(1), time=round(time * SECOND)) for time in (0.5, 1.5, 2.5)]
    assert list(map(bool, reports)) == [True, False, True]


def test_a_derived_protocol_checks_handlers_and_fields() -> None:
    monitor = ComplianceMonitor(Simulation(Undeclared()))
    assert monitor.check(S1, C1, Value(1)) is None
    assert monitor.check(S1, C1, Get(1)) == "s1 sent get to c1, but the role client has no handler for it."
    assert "its field number" in monitor.check(C1, S1, Get(1.5))


@pytest.mark.parametrize("example", ["election.py", "two_phase_commit.py"])
def test_the_manuals_examples_comply(example: str) -> None:
    assert breaches(simulate(ROOT / "docs" / "examples" / example, until=0), 20, 1000) == []


def test_a_request_that_was_not_processed_at_once_can_be_answered(monitor: ComplianceMonitor) -> None:
    monitor.note_unprocessed(C1, S1, Envelope("request", Get(1), 7))
    assert monitor.check(S1, C1, Envelope("reply", Value(1), 7)) is None
    assert monitor.check(S1, C1, Envelope("reply", Value(1), 8))


def test_an_acknowledgement_needs_no_declared_route() -> None:
    sim = Simulation(Store())
    monitor = ComplianceMonitor(sim)
    sim.agents[C1].ctx.send_acknowledged(S1, Get(1), timeout=SECOND)
    assert breaches(sim, 1) == [] and sim.messages["delivered"] == 3
    assert monitor.allows_routes(list(sim.trace.ring))


@pytest.mark.parametrize(("script", "is_allowed"), [("", False), ("upgrade s1 2", True), ("at 1s upgrade s1 2", False)])
def test_a_batch_is_allowed_only_if_its_receivers_could_read_it_from_its_start(script: str, is_allowed: bool) -> None:
    sim = simulate(Store, script=script, until=0)
    sim.agents[C1].ctx.send(S1, PackedGet(1))
    assert ComplianceMonitor(sim).allows_routes(list(deliveries(sim, 2))) is is_allowed


@pytest.mark.parametrize(("message", "is_allowed"), [(Value(1), True), (Get(1), False)])
def test_a_batch_is_checked_in_a_scenario_with_one_role(message: object, is_allowed: bool) -> None:
    class OnlyClients(Undeclared):
        roles = (Role("c{}", Client, 2),)

    sim = Simulation(OnlyClients())
    sim.agents[C1].ctx.send(C2, message)
    assert ComplianceMonitor(sim).allows_routes(list(deliveries(sim, 1))) is is_allowed


def test_too_many_pairs_of_agents_turn_off_the_check_of_replies(
    monitor: ComplianceMonitor, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(monitor_module, "MAX_REQUESTS", 1)
    for client in (C1, C2, C1):
        monitor.check(client, S1, Get(1))
    assert monitor.check(S1, C1, Changed()) is None
