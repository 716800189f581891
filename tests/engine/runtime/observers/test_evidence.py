"""The evidence of a run counts only what has really happened."""

import pytest
from msgspec.structs import replace

from engine.runtime.network import Network
from engine.runtime.observers.evidence import Evidence, InvariantUse, RepeatableRun, SearchEvidence, Use, require_pass
from swarmscope import (
    SECOND,
    Agent,
    Message,
    Misbehaviour,
    Note,
    Role,
    Scenario,
    StrictError,
    hunt,
    linearizable,
    liveness,
    safety,
    simulate,
)
from tests.support.engine import puppet_run


class Write(Message):
    pass


class Stored(Note):
    pass


class Source(Agent):
    def on_start(self):
        self.ctx.set_timer("write", 1_000_000)

    def on_timer(self, name):
        self.ctx.broadcast(Write())


class Replica(Agent):
    def on_write(self, sender, write):
        self.ctx.note(Stored())


class Unchecked(Scenario):
    name = "copy"
    title = "Copy"
    roles = (Role("source", Source, 1), Role("r{}", Replica, 2))


class Copy(Unchecked):
    @safety(Stored)
    def integrity(self, sim, noted, memory):
        return ""


class Filtered(Unchecked):
    @safety(Stored, only_if=lambda sim, noted: False)
    def never(self, sim, noted, memory):
        return "wrong"


class WithoutHistory(Unchecked):
    invariants = (linearizable(),)


class Partly(Copy, Filtered):
    pass


class Wrong(Copy):
    def integrity(self, sim, noted, memory):
        return "a wrong value"


@pytest.mark.parametrize(
    "command",
    ["loss 100%", "partition source | *", "duplicate 100%", "reorder 100%", "latency 1s", "latency 1s source > r1"],
)
def test_a_network_fault_counts_only_if_it_meets_a_message(command):
    assert simulate(Copy, until=9, script=f"at 0.5s {command}").evidence()["faults"] == [command.split()[0]]
    assert simulate(Copy, until=9, script=f"at 5s {command}").evidence()["faults"] == []


def test_a_fault_on_an_unused_link_does_not_count():
    script = "partition r1 | r2\nloss 100% r1 > r2\nlatency 1s r1 > r2\nat 5s crash r1"
    assert simulate(Copy, until=9, script=script).evidence()["faults"] == ["crash"]


@pytest.mark.integration(everywhere=True)
def test_recording_a_latency_fault_does_not_change_the_run(monkeypatch):
    options = {"events": 500, "script": "at 100ms latency 30ms\nat 100ms loss 10%"}
    recorded = simulate("raft", **options)
    monkeypatch.setattr(Network, "_is_first_latency_fault", lambda self, link: False)
    plain = simulate("raft", **options)
    assert recorded.digest == plain.digest and recorded.fault_effects - plain.fault_effects == {"latency"}


def test_a_checkpoint_restores_the_evidence():
    sim = simulate(Copy, events=0)
    before, checkpoint = sim.evidence(), sim.checkpoint()
    for _ in range(2):
        sim.apply("crash r1")
        sim.run(until=5)
        assert (sim.evidence()["exercised"], sim.evidence()["faults"]) == (["integrity"], ["crash"])
        sim.restore(checkpoint)
        assert sim.evidence() == before


@pytest.mark.parametrize(
    ("scenario", "reason"),
    [
        (Unchecked, "no safety or liveness invariant"),
        (Filtered, "never: the run gave it nothing to check"),
        (WithoutHistory, "no operation"),
    ],
)
def test_a_result_that_exercised_nothing_is_inconclusive(scenario, reason):
    assert reason in simulate(scenario).evidence()["inconclusive"]
    result = hunt(scenario, budget=5, jobs=1)
    assert not result and reason in result.evidence["inconclusive"] and "Inconclusive" in result._repr_html_()
    with pytest.raises(StrictError, match=reason):
        simulate(scenario, strict=True)
    with pytest.raises(StrictError, match=reason):
        hunt(scenario, budget=5, jobs=1, strict=True)


@pytest.mark.integration(everywhere=True)
def test_a_pass_names_the_invariants_that_it_never_exercised():
    evidence = hunt(Partly, budget=20, jobs=1, strict=True).evidence
    assert (evidence["exercised"], list(evidence["never_exercised"]), evidence["runs"]) == (
        ["integrity"],
        ["never"],
        20,
    )
    assert hunt(Partly, budget=20, jobs=1, invariant="never").evidence["inconclusive"]


def test_a_violation_fails_a_strict_run_and_is_the_result_of_a_strict_search():
    with pytest.raises(StrictError, match=r"integrity: .*a wrong value"):
        simulate(Wrong, strict=True)
    assert hunt(Wrong, budget=5, jobs=1, strict=True)[0]["evidence"]["inconclusive"] is None


def test_several_runs_keep_the_best_use_and_the_error_with_the_shortest_script():
    def run(use, *script):
        return Evidence(1, {"a": InvariantUse("safety", use)}, 2, evaluation_error=RepeatableRun("", 0, {}, script))

    total = run(Use.NEVER, "crash a", "heal") + run(Use.EXERCISED, "heal") + run(Use.UNDECIDED, "crash b", "heal")
    assert (total.runs, total.operations, total.inconclusive, total.evaluation_error.script) == (3, 6, "", ("heal",))


@pytest.mark.integration
@pytest.mark.parametrize(("name", "metric"), [("auction", "tasks_done"), ("scaling", "done"), ("paxos", "decided")])
def test_a_metric_can_count_the_operations(name, metric):
    sim = simulate(name, events=0)
    assert sim.evidence()["operations"] == 0
    sim.run(until=10)
    assert sim.evidence()["operations"] == sim.metrics()[metric] > 0


class Mute(Misbehaviour):
    def outgoing(self, agent, to, message):
        return None


class Deaf(Misbehaviour):
    def incoming(self, agent, sender, message):
        return None


class Lazy(Misbehaviour):
    """Without hooks, it is a mode that the agent reads itself."""


class Byzantine(Copy):
    misbehaviours = (Mute(), Deaf(), Lazy(), Misbehaviour("greedy", "is read by the agent"))


@pytest.mark.parametrize(
    ("script", "has_effect"),
    [
        ("at 0.5s byzantine source mute", True),
        ("at 1.5s byzantine source mute", False),
        ("at 0.5s byzantine r1 mute", False),
        ("at 0.5s byzantine r1 deaf", True),
        ("at 0.5s byzantine source deaf", False),
        ("at 0.5s byzantine source withhold:write", True),
        ("at 0.5s byzantine r1 withhold:write", False),
        ("at 0.5s byzantine source lazy", True),
        ("at 0.5s byzantine source greedy", True),
        ("at 0.5s byzantine r1 greedy", True),
        ("at 1.5s byzantine r1 greedy", False),
        ("at 0.5s byzantine r1 greedy\nat 0.6s byzantine r1 honest", False),
    ],
)
def test_a_byzantine_fault_takes_effect_only_if_it_can_act(script, has_effect):
    sim = simulate(Byzantine, script=script, until=3)
    assert sim.evidence()["faults"] == ["byzantine"] * has_effect


class Unfinished(Copy):
    goal = "every replica has stored the write"

    @liveness
    def all_stored(self, sim):
        return "" if sum(note.kind == "stored" for note in sim.trace.notes) == 2 else "a replica lacks the write"


class Ticking(Source):
    def on_timer(self, name):
        if name == "write":
            super().on_timer(name)
        self.ctx.set_timer("tick", 1_000_000)


class Livelocked(Unfinished):
    roles = (Role("source", Ticking, 1), Role("r{}", Replica, 2))


class OwnEnd(Livelocked):
    goal = ""

    def finished(self, sim):
        return "" if self.all_stored(sim) else "done"


@pytest.mark.parametrize("scenario", [Unfinished, Livelocked, OwnEnd])
def test_a_run_that_ends_without_its_goal_is_inconclusive(scenario):
    assert simulate(scenario, strict=True).evidence()["inconclusive"] is None
    with pytest.raises(StrictError, match=r"before it reached its goal, with all-stored pending \(a replica lacks"):
        simulate(scenario, script="partition source | r2", strict=True)


def test_a_run_that_is_stopped_early_or_endless_needs_no_goal():
    assert not simulate(Livelocked, until=5, script="partition source | r2").evidence()["inconclusive"]
    endless = type("Endless", (Livelocked,), {"is_endless": True})
    assert not simulate(endless, script="partition source | r2").evidence()["inconclusive"]


COMPLETE_SEARCH = SearchEvidence(
    abandoned_runs=0,
    undecided_runs=0,
    undecided_run=None,
    median_fault_end=SECOND,
    last_fault_end=2 * SECOND,
    whole_run_time=5 * SECOND,
    is_whole_run_complete=True,
)


@pytest.mark.parametrize(
    ("changes", "passes", "text"),
    [
        ({"undecided_reason": "the load is endless"}, False, "Inconclusive: the load is endless"),
        (
            {"undecided_runs": 2, "undecided_run": RepeatableRun("complete", 0, {}, ())},
            False,
            "2 runs stayed undecided with complete pending",
        ),
        ({"is_whole_run_complete": False}, False, "the budget ended after 5s of the run without faults"),
        ({"abandoned_runs": 3}, True, "at the event limit: 3; all recovered when continued"),
        ({"is_whole_run_cut": True, "horizon": 4 * SECOND}, True, "the horizon cuts the run without faults at 4s"),
    ],
)
def test_a_search_reports_what_it_did_not_cover(changes, passes, text):
    invariants = {"integrity": InvariantUse("safety", Use.EXERCISED)}
    report = Evidence(runs=5, invariants=invariants, search=replace(COMPLETE_SEARCH, **changes)).report("Passed")
    assert report.startswith("Passed") is passes and text in report


def test_an_exception_in_a_handler_prevents_a_strict_pass():
    sim = puppet_run()
    sim.apply("send p-1 p-2 stumble")
    sim.run()
    with pytest.raises(StrictError, match="p-2 raised ValueError: stumbled"):
        require_pass(sim)
