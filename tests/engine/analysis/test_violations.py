"""The first message that breaks the protocol becomes a finding, also in a window that sampling skips."""

import json

import pytest

from app.runs.live.background.findings import LiveFindings
from app.runs.rewinding.history import History
from engine.analysis.analyzer import Analyzer
from engine.analysis.sampling import FULLY_READ, WindowSampler
from engine.base.duration import NEVER
from engine.declarations.messages import Wrapped
from engine.runtime.observers.compliance import ComplianceMonitor
from scenarios.launch import launch
from scenarios.registry import find
from swarmscope import MILLISECOND, Agent, Message, Misbehaviour, ProtocolSpec, Reply, Role, Scenario, Sends, simulate
from tests.engine.analysis.support import SINGLE_RUNS, analyzed
from tests.support.compliance import breaches
from tests.support.demos import demo

EARLY, LATE = 10, 400  # numbers of requests. Each takes three events, so the late one is not in the first window.
EVENTS = 1500


class Ask(Message):
    number: int


class Tally(dict):
    pass


class Answer(Message):
    number: int
    tally: Tally | None = None


class Stray(Message):
    pass


class Parcel(Wrapped):
    pass


class Client(Agent):
    number = 0

    def on_start(self):
        self.ctx.set_timer("ask", 10 * MILLISECOND)

    def on_timer(self, name):
        self.number += 1
        self.ctx.send(1, Ask(self.number))
        self.on_start()

    def on_message(self, sender, message):
        pass


class Server(Agent):
    faulty_requests = ()
    breach = None

    def on_ask(self, sender, ask):
        self.ctx.send(sender, Answer(ask.number, Tally(answers=1)))
        if ask.number in self.faulty_requests:
            BREACHES[self.breach][0](self.ctx)


class Service(Scenario):
    """A client and a server."""

    name = title = "service"
    roles = (Role("client", Client, 1), Role("server", Server, 1))
    protocol_spec = ProtocolSpec(
        "Service",
        Sends("client", "server", Ask),
        Sends("server", "client", Parcel),
        Reply(Answer, to=Ask, key="number"),
    )


BREACHES = {
    "kind": (lambda ctx: ctx.send(0, Stray()), "has no such message"),
    "role": (lambda ctx: ctx.send(0, Ask(1)), "only the role client may send it"),
    "wrapped": (lambda ctx: ctx.send(0, Parcel(Stray())), "has no such message"),
    "envelope": (lambda ctx: ctx.request(0, Stray(), timeout=10**9), "has no such message"),
    "field": (lambda ctx: ctx.send(0, Answer("one")), "its field number is 'one'"),
    "container": (lambda ctx: ctx.send(0, Answer(1, [1])), "its field tally is [1]"),
    "reply": (lambda ctx: ctx.send(0, Answer(-1)), "it answers no request"),
}


def violations(findings):
    return [finding for finding in findings if finding.kind == "violation"]


def plant(monkeypatch, breach, *requests):
    monkeypatch.setattr(Server, "breach", breach)
    monkeypatch.setattr(Server, "faulty_requests", requests)


def run_service(*, every_event=False):
    sim = launch(Service, {}, 1)
    sim.trace_reader = Analyzer(sim, every_event=every_event)
    sim.run(events=EVENTS)
    return violations(sim.findings())


@pytest.fixture
def no_sampled_windows(monkeypatch):
    monkeypatch.setattr(WindowSampler, "selects", lambda self, window: False)


@pytest.mark.parametrize("breach", BREACHES)
def test_only_the_first_breach_is_reported(breach, monkeypatch):
    plant(monkeypatch, breach, EARLY, LATE)
    sim = simulate(Service, events=EVENTS)
    [finding] = violations(sim.findings())
    assert BREACHES[breach][1] in finding.message
    assert finding.agents == (finding.evidence["sender"], finding.evidence["receiver"]) == ("server", "client")
    assert finding.time == sim.trace.ring.at(finding.event)[0] / 1e6 < 1


@pytest.mark.usefixtures("no_sampled_windows")
@pytest.mark.parametrize("breach", ["kind", "role", "wrapped", "envelope"])
def test_sampling_does_not_hide_a_wrong_route(breach, monkeypatch):
    plant(monkeypatch, breach, LATE)
    assert run_service() == run_service(every_event=True) != []


@pytest.mark.usefixtures("no_sampled_windows")
@pytest.mark.parametrize("breach", ["field", "reply"])
def test_every_event_finds_what_sampling_skips(breach, monkeypatch):
    plant(monkeypatch, breach, LATE)
    assert (len(run_service()), len(run_service(every_event=True))) == (0, 1)


@pytest.mark.parametrize(("requests", "expected"), [((), 0), ((LATE,), 1)])
def test_replies_are_checked_after_a_skipped_window(requests, expected, monkeypatch):
    monkeypatch.setattr(WindowSampler, "selects", lambda self, window: window.start.event // 256 % 2 == 0)
    plant(monkeypatch, "reply", *requests)
    assert len(run_service()) == expected


class ReadsLate(Misbehaviour):
    """reads each request three seconds late"""

    requests: tuple = ()

    def incoming(self, agent, sender, message):
        if not self.requests:
            self.wake(agent, 3000 * MILLISECOND)
        self.requests += (message,)

    def on_wake(self, agent):
        for request in self.requests:
            agent.on_message(0, request)
        self.requests = ()


@pytest.mark.parametrize("skipped", [(), (0,), (0, 1), (1,)])
@pytest.mark.parametrize(("requests", "expected"), [((), 0), ((EARLY,), 1)])
def test_a_late_reply_is_not_a_breach_but_an_unrequested_one_is(skipped, requests, expected, monkeypatch):
    monkeypatch.setattr(WindowSampler, "selects", lambda self, window: window.start.event // 256 not in skipped)
    monkeypatch.setattr(Service, "misbehaviours", (ReadsLate(),))
    plant(monkeypatch, "reply", *requests)
    sim = simulate(Service, events=EVENTS, script="at 0s byzantine server reads-late", findings=True)
    # After a gap, the request of a late reply may have been missed, so the monitor cannot be certain.
    assert len(violations(sim.findings())) == (0 if skipped else expected)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "command"),
    [("market", "b-1 spoof"), ("market", "s-1 spoof"), ("membership", "m1 overloaded"), ("auction", "c-02 late")],
)
def test_a_slow_or_deceptive_agent_that_follows_the_protocol_is_not_a_violation(name, command):
    assert violations(analyzed(name, 1, script=[f"at 5s byzantine {command}"], events=3000).findings()) == []


@pytest.mark.slow
@pytest.mark.parametrize("name", SINGLE_RUNS)
def test_no_built_in_misbehaviour_is_a_violation(name):
    """They lie, delay and withhold, but all within the declared kinds, routes and replies."""
    reports = {}
    for misbehaviour in find(name).misbehaviours:
        agents = [agent.name for agent in demo(name).agents if misbehaviour.is_for(type(agent))]
        for who in dict.fromkeys(agents[:1] + agents[-1:]):
            sim = analyzed(name, 1, script=[f"at event 200 byzantine {who} {misbehaviour.name}"], events=2000)
            reports[who, misbehaviour.name] = [finding.message for finding in violations(sim.findings())]
    assert reports
    assert {case: found for case, found in reports.items() if found} == {}


@pytest.mark.integration(everywhere=True)
def test_an_analysis_that_starts_late_finds_the_same_breach(monkeypatch):
    plant(monkeypatch, "reply", EARLY)
    history = History(launch(Service, {}, 1, record=True), lambda: 0.0)
    while history.sim.events < EVENTS:
        history.advance(NEVER, EVENTS - history.sim.events)
    live = LiveFindings(history)
    while live.catch_up(60):
        pass
    assert violations(live.findings(is_playing=False)) == run_service() != []


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "messaging"])
def test_an_incompatible_upgrade_is_reported_at_its_first_unreadable_message(name, monkeypatch):
    monkeypatch.setattr(WindowSampler, "selects", lambda self, window: False)
    command = "at event 600 upgrade 50% 2"
    [finding] = violations(analyzed(name, 1, script=[command], events=2500).findings())
    assert "the receiver runs version 1" in finding.message
    replay = demo(name, 1)
    replay.schedule(command)
    assert breaches(replay, 10**6, finding.event) == [finding.message]


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "messaging", "hybrid"])
def test_skipped_windows_of_a_healthy_run_are_not_checked_in_full(name, monkeypatch):
    monkeypatch.setattr(WindowSampler, "selects", lambda self, window: False)
    monkeypatch.setattr(ComplianceMonitor, "check", None)
    assert analyzed(name, 1, events=FULLY_READ // 2).trace_reader.findings() == []


@pytest.mark.integration
def test_run_and_analyze_report_the_violation(run_cli, tmp_path):
    script, recording = tmp_path / "upgrade.txt", tmp_path / "upgrade.swarm"
    script.write_text("at 1s upgrade 50% 2\n")
    run = f"run gossip --preset demo --script {script} --until 10 --record {recording} --json"
    findings = json.loads(run_cli(run).out)["findings"]
    [violation] = [finding for finding in findings if finding["kind"] == "violation"]
    assert violation["evidence"]["message_kind"] == "checksum"
    assert violation in json.loads(run_cli(f"analyze {recording} --json").out)["findings"]
