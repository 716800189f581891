"""Compares the views of a crashed or frozen agent with the state of the run."""

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.messaging.queries import traffic
from scenarios.messaging.screen import journeys, outcomes
from scenarios.scheduling.checks.invariants import measure_work
from tests.support.demos import recorded_demo
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds import allocations, convergence
from widgets.main_view.kinds import journeys as journeys_view

pytestmark = pytest.mark.integration

STOPS = pytest.mark.parametrize("stop", ["crash", "freeze"])
LATE_DELIVERIES = "at 5.15s partition a-01,a-02,b-1 | *\nat 7.5s crash a-03\nat 12s heal\nat 13.5s restart a-03"


def run_demo(name, seed, script, until, **params):
    sim = recorded_demo(name, seed, script, **params)[0]
    sim.run(until=until)
    return sim


def parts(sim):
    return sim.scenario.stage(sim).parts


def status(sim):
    return max(sim.scenario.headlines(sim), key=lambda headline: headline.rank).texts[0]


def drawn(kind, part):
    return "\n".join(["".join([text for text, _ in line]) for line in kind.draw(part, 110, 40, Viewport()).lines])


@STOPS
def test_replicas_are_compared_with_one_that_runs(stop):
    sim = run_demo("crdt", 1, f"at 10s {stop} r1", 60)
    assert sim.agents[0].value != sim.agents[1].value == sim.agents[2].value
    assert [row.differs for row in parts(sim)[0].rows] == [True, False, False]
    assert "differs from r2" in drawn(convergence, parts(sim)[0])
    assert status(sim) == "The running replicas have converged; only r1 differs"
    assert sim.metrics()["divergent"] == 1


@STOPS
def test_a_stopped_commander_gives_no_order(stop):
    sim = run_demo("generals", 12300, f"at 0.5s {stop} g0", 1.15)
    commander = parts(sim)[0].roots[0]
    assert commander.label.endswith("gave no order") and commander.value.meaning == "nothing"
    assert "g0 gave no order" in status(sim)
    assert (sim.meters.value("failed campaigns"), sim.meters.value("missing orders")) == (0, 1)


@pytest.mark.parametrize(("stop", "repair"), [("crash", "restart"), ("freeze", "thaw")])
@pytest.mark.parametrize("workload", ["random", "periodic"])
def test_the_tasks_that_wait_for_the_scheduler_are_those_that_it_then_admits(stop, repair, workload):
    sim = run_demo("scheduling", 12104, f"at 10.3s {stop} scheduler", 31, workload=workload)
    work, admitted = measure_work(sim), len(sim.agents[0].tasks)
    if workload == "random":  # the chart of periodic tasks has no row for the queue
        assert parts(sim)[0].rows[-1].note == f"{work.waiting} waiting"
    assert parts(sim)[-1].title == f"tasks waiting for the scheduler: {work.waiting}"
    sim.apply(f"{repair} scheduler")
    sim.run(until=31.000001)
    assert admitted < work.waiting == len(sim.agents[0].tasks) + measure_work(sim).done - work.done
    assert measure_work(sim).harms == work.harms


def test_the_bar_of_a_task_has_a_gap_for_a_freeze():
    sim = run_demo("scheduling", 5, "at 6s freeze w-1\nat 7s thaw w-1", 8)
    bars = parts(sim)[0].rows[0].bars
    assert 6 * SECOND in [bar.end for bar in bars] and 7 * SECOND in [bar.start for bar in bars]


@STOPS
def test_a_stopped_process_holds_and_wants_nothing(stop):
    sim = run_demo("negotiation", 12300, f"at 6.35s {stop} p1", 15)
    assert sim.agents[1].held and Framer(sim).row(1).cells == ("", "")
    assert Framer(sim).main_view("p1").parts[-1].title == f"p1 ({sim.health(1)} at 6.3s)"


@STOPS
def test_the_leases_of_a_stopped_owner_expire(stop):
    sim = run_demo("negotiation", 12106, f"at 5.15s {stop} cpu", 5.16)
    assert [holder.name for holder in parts(sim)[1].rows[0].holders] == ["p1", "p3"]
    sim.run(until=15.5)
    cpu = parts(sim)[1].rows[0]
    assert (cpu.holders, cpu.text) == ((), "0/4") and "p3" in cpu.queue
    assert "lease expired: p1, p3" in drawn(allocations, parts(sim)[1])


def test_a_message_to_a_frozen_agent_is_held_and_counts_once_after_the_thaw():
    sim = run_demo("messaging", 12300, "at 6.35s freeze a-01\nat 15.1s thaw a-01", 15)
    assert ("held", "a-01 is frozen") in {(row.outcome, row.why) for row in parts(sim)[0].journeys}
    lines = [line for line in drawn(journeys_view, parts(sim)[0]).splitlines() if "is frozen" in line]
    assert lines and not any("▶" in line for line in lines)
    sim.run(until=15.5)
    assert "held" not in {passage.fate for row in parts(sim)[0].journeys for passage in row.passages}


def test_a_row_has_all_the_attempts_that_its_details_list():
    sim = run_demo("messaging", 12100, LATE_DELIVERIES, 26)
    view = parts(sim)[0]
    assert "on try 6" in [row.why for row in view.journeys]
    for row in view.journeys:
        assert len(row.passages) == len(journeys.detail(sim, row.key).lines) - 1
        assert row.passages[-1].due - row.begun <= view.window


def test_a_row_does_not_count_attempts_if_the_first_has_left_the_trace(monkeypatch):
    sim = run_demo("messaging", 12100, LATE_DELIVERIES, 26)
    late = {row.key for row in parts(sim)[0].journeys if row.why == "on try 6"}
    monkeypatch.setattr(traffic, "MAX_EVENTS", sum([event[0] > 15 * SECOND for event in sim.trace.ring]))
    recent = journeys.recent_traffic(sim)
    rows = [outcomes.hop_row(sim, hop, recent) for hop in recent.messages]
    assert {row.why for row in rows if row.key in late} == {"earlier tries not shown"}


@STOPS
def test_no_execution_runs_without_the_orchestrator(stop):
    sim = run_demo("workflow", 5, f"at 10.3s {stop} orch", 15)
    assert {token.status for node in parts(sim)[0].nodes for token in node.tokens} == {"waiting"}


def test_the_totals_of_payments_are_those_of_the_running_nodes():
    ledgers = parts(run_demo("finality", 5, "at 10s crash node-1\nat 10s freeze node-2", 150))[0]
    settled = [[ledgers.legend[cell].meaning for cell in row].count("settled") for row in ledgers.cells]
    assert ledgers.shares[0].count == settled[2] > settled[0]


def test_the_view_of_a_frozen_member_is_not_counted():
    table = parts(run_demo("membership", 5, "at 5s freeze m1", 30))[0]
    assert table.rows[0][-1].pieces[0][0] == "dead in 7 of 7 views"
