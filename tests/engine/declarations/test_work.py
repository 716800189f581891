"""The work of a user's scenario is measured from its operations, or from what it declares."""

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.work import work_of
from engine.runtime.liveness.stalls import stall_of
from engine.simulation import Simulation
from swarmscope import SECOND, Agent, Message, Role, Scenario, Work, counter, liveness
from tests.support.headlines import headline


class Ask(Message):
    operation: int


class Answer(Message):
    operation: int


class Server(Agent):
    def on_ask(self, sender, ask):
        self.ctx.send(sender, Answer(ask.operation))


class Client(Agent):
    def on_start(self):
        self.ctx.set_timer("ask", SECOND)

    def on_timer(self, name):
        self.ctx.send(0, Ask(self.ctx.invoked("read", "x")))
        self.ctx.set_timer("ask", SECOND)

    def on_answer(self, sender, answer):
        self.ctx.returned(answer.operation)


class Store(Scenario):
    name = "store"
    title = "Store"
    roles = (Role("server", Server, 1), Role("client", Client, 1))


class Idle(Store):
    roles = (Role("server-{}", Server, 2),)


def run(kind, until, command=""):
    sim = Simulation(kind(), 1, record=True)
    if command:
        sim.apply(command)
    sim.run(until=until)
    return sim


def with_work(measure):
    class Declared(Store):
        @liveness(work=measure)
        def answered(self, sim):
            return ""

    return Declared


@pytest.mark.integration(everywhere=True)
def test_operations_are_the_default_work():
    assert stall_of(run(Store, 60)) is None
    sim = run(Store, 30.5, "at 5.5s crash server")
    assert work_of(sim).describe(work_of(sim).done) == "5 operations completed"
    assert headline(sim).texts[0] == "No operation completed for over 23 s"


@pytest.mark.parametrize(("pending", "is_stalled"), [("a job is open", True), ("", False)])
def test_a_metric_that_counts_operations_is_stalled_while_liveness_is_pending(pending, is_stalled):
    class Counted(Idle):
        jobs = counter("jobs", "jobs done", counts_operations=True)

        @liveness
        def jobs_end(self, sim):
            return pending

    assert (stall_of(run(Counted, 60)) is not None) == is_stalled


def test_a_scenario_without_a_measure_is_never_stalled():
    sim = run(Idle, 60)
    assert work_of(sim) is None and stall_of(sim) is None


def test_declared_work_replaces_the_operations_and_may_allow_longer_gaps():
    kind = with_work(lambda sim: Work("entry", "stored", 0, 2, longest_gap=30))
    assert stall_of(run(kind, 30)) is None
    assert headline(run(kind, 40)).texts[0] == "No entry stored for 39 s"


@pytest.mark.parametrize("measure", [lambda sim: 1 / 0, lambda sim: 7, lambda sim: Work("job", "done", "many", 0)])
def test_an_error_in_the_measure_is_kept_and_does_not_affect_the_run(measure):
    sim = run(with_work(measure), 30)
    assert sim.sample_error is not None and not sim.failures
    assert sim.digest == run(Store, 30).digest


@pytest.mark.parametrize("value", [-0.5, float("nan"), "half"])
def test_a_hash_power_that_is_not_an_amount_is_refused(value):
    with pytest.raises(ScenarioError, match="hash_power must be a number"):
        Work("block", "mined", 0, None, hash_power=value)
