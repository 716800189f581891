"""The analyzer on custom scenarios, and its independence of how a run is executed."""

import pytest

from engine.analysis import analyzer
from engine.analysis.analyzer import Analyzer
from engine.analysis.detector import TraceDetector
from engine.analysis.sampling import FULLY_READ
from engine.runtime.events import KIND
from engine.runtime.execution.matching import ARRIVING
from swarmscope import MILLISECOND, Agent, Message, Recommendation, Role, Scenario, metric, simulate
from tests.engine.analysis.support import analyzed, named
from tests.support.demos import demo


class Job(Message):
    pass


class Done(Message):
    pass


class Boss(Agent):
    def on_start(self):
        self.ctx.set_timer("assign", 200 * MILLISECOND)

    def on_timer(self, name):
        self.turn = getattr(self, "turn", 0) + 1
        workers = self.ctx.peers()
        self.ctx.send(workers[self.turn % len(workers)], Job())
        self.on_start()

    def on_done(self, sender, message):
        pass


class Worker(Agent):
    uses_work = True

    def on_job(self, sender, message):
        duration = round((50 + 100 * self.rng.uniform()) * MILLISECOND) * (6 if self.name == "w3" else 1)
        (self.ctx.work if self.uses_work else self.ctx.set_timer)("job", duration)

    def on_timer(self, name):
        self.ctx.send(0, Done())


class Pool(Scenario):
    """A pool in which w3 is six times slower."""

    name = title = "pool"
    roles = (Role("boss", Boss, 1), Role("w{}", Worker, 5))

    @metric()
    def sent(self, sim):
        """messages sent"""
        return sim.messages["sent"]


class Relay(Agent):
    def on_start(self):
        if self.id == 0:
            self.ctx.send(1, Job())

    def on_job(self, sender, message):
        self.ctx.send(self.ctx.successor, Job())


class Ring(Scenario):
    """A token ring."""

    name = title = "ring"
    roles = (Role("r{}", Relay, 5),)


class Stage(Agent):
    def on_start(self):
        if self.id == 0:
            self.ctx.set_timer("produce", 100 * MILLISECOND)

    def on_timer(self, name):
        self.ctx.send(1, Job())
        self.on_start()

    def on_job(self, sender, message):
        if self.ctx.successor:
            self.ctx.send(self.ctx.successor, Job())


class Pipeline(Scenario):
    """Four stages in a row."""

    name = title = "pipeline"
    roles = (Role("s{}", Stage, 4),)


@pytest.mark.parametrize("uses_work", [True, False])
def test_a_slow_worker_in_a_custom_scenario_is_named(uses_work, monkeypatch):
    monkeypatch.setattr(Worker, "uses_work", uses_work)
    assert named(simulate(Pool, until=30).findings(), "anomaly") == {"w3"}


class QueueingWorker(Agent):
    waiting = 0

    def on_job(self, sender, message):
        self.waiting += 1
        if self.waiting == 1:
            self.ctx.work("job", 200 * MILLISECOND)

    def on_timer(self, name):
        self.ctx.send(0, Done())
        self.waiting -= 1
        if self.waiting:
            self.ctx.work("job", 200 * MILLISECOND)


class Pair(Scenario):
    """Two workers that are each busy for half of the time."""

    name = title = "pair"
    roles = (Role("boss", Boss, 1), Role("w{}", QueueingWorker, 2))


def test_one_overloaded_worker_does_not_make_its_role_the_bottleneck():
    findings = simulate(Pair, until=60, script="at 5s slow w2 5x").findings()
    assert named(findings, "bottleneck", "saturated") == {"w2"}


@pytest.mark.parametrize(("scenario", "agents"), [(Ring, "r1 r2 r3 r4 r5"), (Pipeline, "s1 s2 s3 s4")])
def test_rings_and_pipelines_are_recognized(scenario, agents):
    [finding] = simulate(scenario, until=20).findings()
    assert (finding.evidence["pattern"], finding.agents) == (scenario.name, tuple(agents.split()))


@pytest.mark.parametrize(
    ("advice", "expected"),
    [
        (
            Recommendation("latency", 0.01, "sent", "Links are slow"),
            "Links are slow; try latency=0.01 to improve sent.",
        ),
        (Recommendation("speed", 1, "sent", ""), "speed"),
        (Recommendation("loss", 7, "sent", ""), "Pool.recommend() failed: ParameterError"),
        (Recommendation("loss", 0, "joy", ""), "the scenario has no metric 'joy'"),
        ("more workers", "it must yield Recommendation objects, not a str"),
    ],
)
def test_a_custom_recommendation_is_checked_and_reported_once(advice, expected, monkeypatch):
    monkeypatch.setattr(Pool, "recommend", lambda self, sim, observed: [advice])
    sim = simulate(Pool, until=30, findings=True)
    [finding] = [finding for finding in sim.findings() if finding.kind == "recommendation"]
    assert expected in finding.message
    assert not sim.failures


def test_a_run_without_events_has_no_findings():
    assert simulate(Pool, events=0).findings() == []


def test_simulate_does_not_analyze_unless_asked(monkeypatch):
    monkeypatch.setattr(Analyzer, "__init__", None)
    assert simulate(Pool, until=30).trace_reader is None


@pytest.mark.integration
def test_findings_change_no_digest_and_do_not_depend_on_slicing():
    script = ["at 3s slow s2 5x", "at event 511 loss 5%", "at event 512 crash s3", "at 9s cancel", "at 10s heal"]
    whole = analyzed("raft", 1, script=script, events=6000)
    plain, sliced = demo("raft"), demo("raft")
    sliced.trace_reader = Analyzer(sliced)
    for command in script:
        plain.schedule(command)
        sliced.schedule(command)
    plain.run(events=6000)
    for _ in range(60):
        sliced.run(events=100)
        sliced.findings()
    assert plain.digest == whole.digest == sliced.digest
    assert plain.findings() == whole.findings() == sliced.findings()
    assert {"s2", "s3"} <= named(whole.findings(), "anomaly")


@pytest.mark.integration
def test_a_short_fault_late_in_a_sampled_run_is_found():
    sim = analyzed("gossip", 1, script=["at 400s slow a-05 5x", "at 415s slow a-05 1x"], events=25_000)
    [finding] = [finding for finding in sim.findings() if finding.kind == "anomaly"]
    assert finding.agents == ("a-05",)
    assert 400 <= finding.time < 415


@pytest.mark.integration
def test_a_detector_can_see_every_delivery_of_a_sampled_run(monkeypatch):
    seen = {True: [], False: []}

    class Sampled(TraceDetector):
        def read(self, window):
            seen[self.reads_every_window] += [index for index, event in window.numbered() if event[KIND] in ARRIVING]
            return ()

    class Complete(Sampled):
        reads_every_window = True

    monkeypatch.setattr(analyzer, "DETECTORS", (Sampled, Complete))
    sim = analyzed("gossip", 1, events=3 * FULLY_READ + 7)
    sim.findings()
    assert len(seen[True]) == len(set(seen[True])) == sim.messages["delivered"] > 2 * len(seen[False])
