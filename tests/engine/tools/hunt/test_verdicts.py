"""A search confirms its verdicts by running: it neither blames a slow protocol nor passes a broken one."""

import pytest

import swarmscope
from app.base.system.worker_pool import workers_can_load
from app.runs.hunts.budget import Budget
from app.runs.hunts.report import format_no_violation
from app.runs.hunts.runner import Hunt, HuntSpec
from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import StrictError
from engine.declarations.decorators import Role, liveness, safety
from engine.runtime.liveness import follow_up
from engine.tools.hunt import verdicts
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.shrinking import Shrinker
from engine.tools.hunt.trial import run_events
from engine.tools.hunt.verdicts import Verdicts
from scenarios.registry import find
from tests.engine.tools.hunt.support import SERVER, Bank, Client, Deposit, ImpatientBank, Server
from tests.support.slow_and_stuck import Copy, FlaggedCopy, Reconcile

pytestmark = pytest.mark.integration

LOST_REQUEST = Schedule(0, {}, (Fault(0, "loss 100%"),), 100 * MILLISECOND)


def bank(client=Client, server=Server, **members):
    roles = (Role("client", client, 1), Role("server", server, 1))
    return type("Variant", (Bank,), {"roles": roles, "goal": "confirmed", "unsafe": ("join", "leave"), **members})


def retrying_after(delay):
    class Slow(Client):
        def on_timer(self, name):
            self.ctx.send(SERVER, Deposit())
            self.ctx.set_timer("retry", delay)

    return Slow


class Counting(Client):
    """Repeats its request every 300 ticks, so no timer shows how long it waits."""

    ticks = 0

    def on_timer(self, name):
        if self.ticks % 300 == 0:
            self.ctx.send(SERVER, Deposit())
        self.ticks += 1
        self.ctx.set_timer("retry", SECOND)


class Spinning(Server):
    """After a restart, it is busy for `spins` ticks and answers nothing."""

    spins = 10**9
    left = 0

    def on_restart(self):
        self.left = self.spins
        self.on_timer("spin")

    def on_timer(self, name):
        self.left -= 1
        if self.left:
            self.ctx.set_timer("spin", 10)

    def on_deposit(self, sender, deposit):
        if not self.left:
            super().on_deposit(sender, deposit)


def decided(scenario, schedule):
    space = SearchSpace(scenario, {})
    trial = space.base.run(schedule)
    assert trial.suspicion is not None
    judge = Verdicts(space)
    return judge.decide(trial), judge.evidence


@pytest.mark.parametrize("seconds", [3, 50, 5_000])
@pytest.mark.parametrize("exhaustive", [None, 1])
def test_a_slow_retry_is_not_a_violation_even_beyond_the_horizon(seconds, exhaustive):
    assert not swarmscope.hunt(bank(retrying_after(seconds * SECOND)), budget=40, jobs=1, exhaustive=exhaustive)


def test_a_follow_up_goes_to_the_horizon_of_the_run():
    def longer(self, params=None):
        Bank.__init__(self, params)
        self.horizon = 400.0

    class Idling(Client):
        def on_timer(self, name):
            if not self.ctx.true_time:  # an agent that reads its own clock gets longer
                self.ctx.send(SERVER, Deposit())
            self.ctx.set_timer("retry", SECOND)

    assert "still pending at 40" in decided(bank(Idling, __init__=longer), LOST_REQUEST)[0].violation.detail
    assert "still pending at 6" in decided(bank(Idling), LOST_REQUEST)[0].violation.detail


def test_a_follow_up_goes_past_the_horizon_while_the_state_changes():
    assert decided(bank(Counting), LOST_REQUEST)[0].violation is None


def test_a_follow_up_continues_a_scenario_that_gives_up():
    scenario = bank(finished=lambda self, sim: "too late" if sim.now >= 100 * MILLISECOND else "")
    assert decided(scenario, LOST_REQUEST)[0].violation is None


def test_a_lost_request_without_a_retry_is_confirmed():
    assert decided(ImpatientBank, LOST_REQUEST)[0].violation.invariant == "confirmed"


def test_an_endless_backoff_is_confirmed():
    class BacksOff(Client):
        def on_timer(self, name):
            self.ctx.set_timer("retry", SECOND + 2 * self.ctx.now)

    assert decided(bank(BacksOff), LOST_REQUEST)[0].violation.invariant == "confirmed"


RESTART = Schedule(0, {}, (Fault(1, "crash server"),), 2)


def test_an_abandoned_run_that_recovers_is_counted():
    result, evidence = decided(bank(server=type("Busy", (Spinning,), {"spins": 25_000})), RESTART)
    assert result.violation is None
    assert (evidence.search.abandoned_runs, evidence.search.undecided_runs) == (1, 0)


def test_a_livelock_is_a_violation(monkeypatch):
    monkeypatch.setattr(follow_up, "CHEAP_EVENTS", 1_000)
    monkeypatch.setattr(follow_up, "TIMER_PERIODS", 1)
    result, _ = decided(bank(server=Spinning), RESTART)
    assert result.violation.invariant == "confirmed" and result.script == ("at 1us crash server", "at 2us restart *")


def test_an_abandoned_run_under_endless_load_is_undecided(monkeypatch):
    @liveness
    def confirmed(self, sim):
        """The latest request is answered."""
        return f"request {sim.events} is open"

    monkeypatch.setattr(follow_up, "CHEAP_EVENTS", 1_000)
    scenario = bank(retrying_after(MILLISECOND), Spinning, is_endless=True, horizon=0.3, confirmed=confirmed)
    result, evidence = decided(scenario, RESTART)
    assert result.violation is None and evidence.search.undecided_runs == 1


def test_a_follow_up_ends_if_virtual_time_stops(monkeypatch):
    def run_events_and_halt(sim, events):
        run_events(sim, events)
        sim.run_to = lambda *arguments, **options: 0

    space = SearchSpace(bank(retrying_after(30 * SECOND)), {})
    trial = space.base.run(LOST_REQUEST)
    monkeypatch.setattr(verdicts, "run_events", run_events_and_halt)
    assert Verdicts(space).decide(trial).violation.invariant == "confirmed"


def test_an_undecided_run_makes_the_search_inconclusive_with_any_number_of_jobs(monkeypatch):
    monkeypatch.setattr(follow_up, "MAX_EVENTS", 1_000)
    spec = HuntSpec("bank", faults=("crash",), scenario_class=bank(retrying_after(SECOND), Spinning))
    reports = []
    for jobs in (1, 2 if workers_can_load(spec.scenario_class) else 1):
        hunt = Hunt(spec, Budget(runs=4), jobs, lambda hunt: True)
        assert hunt.run() is None and hunt.runs == 4
        reports.append(format_no_violation(hunt, ""))
    assert reports[0] == reports[1]
    assert reports[0].startswith("? Inconclusive") and "with confirmed pending" in hunt.strict_problem
    assert "An undecided run: --seed" in reports[0] and "crash" in "".join(hunt.evidence.search.undecided_run.script)


def test_minimization_does_not_trade_a_violation_for_a_slow_recovery():
    class Fragile(retrying_after(30 * SECOND)):
        def on_restart(self):
            pass  # the bug: it never retries

    space = SearchSpace(bank(Fragile), {})
    faults = (Fault(0, "loss 100%"), Fault(50 * MILLISECOND, "crash client"))
    found = Verdicts(space).decide(space.base.run(LOST_REQUEST.with_faults(faults)))
    best = Shrinker(space, found).shrink()
    assert best.suspicion is None and any("crash client" in line for line in best.script)


class Ticking(Client):
    def on_receipt(self, sender, receipt):
        self.receipts += 1
        self.ctx.note("tick")


class LateBug(Bank):
    roles = (Role("client", Ticking, 1), Role("server", Server, 1))
    horizon = 300.0

    @safety("tick")
    def young(self, sim, noted, memory):
        """The run is young."""
        return "too old" if sim.now > 290 * SECOND else ""


@pytest.mark.parametrize("options", [{"budget": 1}, {"budget": 10}, {"budget": 3, "exhaustive": 1}])
def test_a_search_never_passes_what_a_plain_run_fails(options):
    (found,) = swarmscope.hunt(LateBug, seed=7, jobs=1, **options)
    assert (found["invariant"], found["script"], found["seed"]) == ("young", [], 7)
    assert found["runs"] <= options["budget"] and "young" in found.sim.invariant_checker.broken


@pytest.mark.parametrize(("early_events", "runs"), [(200_000, 2), (1, 4)])
def test_a_long_run_without_faults_waits_for_half_of_the_budget(monkeypatch, early_events, runs):
    monkeypatch.setattr("app.runs.hunts.runner.RUNS_BEFORE_WHOLE_RUN", 2)
    monkeypatch.setattr("app.runs.hunts.runner.EARLY_WHOLE_RUN_EVENTS", early_events)
    monkeypatch.setattr(verdicts, "EVENTS_PER_POLL", 1_000)
    assert swarmscope.hunt(LateBug, budget=8, jobs=1)[0]["runs"] == runs


@pytest.mark.parametrize("is_endless", [False, True])
def test_pending_work_fails_the_run_without_faults_unless_it_is_endless(is_endless):
    class Silent(Server):
        def on_deposit(self, sender, deposit):
            pass

    space = SearchSpace(bank(server=Silent, is_endless=is_endless), {})
    assert (Verdicts(space).run_without_faults() is None) == is_endless


def test_a_pass_says_how_much_of_the_run_the_faults_covered():
    evidence = swarmscope.hunt(type("Correct", (LateBug,), {"horizon": 280.0}), budget=5, jobs=1).evidence
    assert 0 < evidence["last_fault_end"] < 279 < evidence["whole_run_time"] <= 280


def test_a_search_that_cannot_finish_the_run_without_faults_is_inconclusive(monkeypatch):
    monkeypatch.setattr("app.runs.hunts.runner.MIN_WHOLE_RUN_EVENTS", 1)
    endless = type("Endless", (Bank,), {"roles": LateBug.roles, "horizon": 1e9})
    with pytest.raises(StrictError, match="of the run without faults; raise --budget"):
        swarmscope.hunt(endless, budget=2, jobs=1, strict=True)


@pytest.mark.parametrize(("name", "params"), [("workflow", {"executions": 0, "rate": 1}), ("hierarchy", {"jobs": 0})])
def test_an_endless_load_is_not_a_liveness_violation(name, params):
    space = SearchSpace(find(name), params)
    assert space.base.run(Schedule(0, space.base.params, (), 30 * SECOND)).suspicion is None
    sim = space.start_simulation(Schedule(0, space.base.params))
    sim.apply("at 10s loss 100%")
    sim.run(until=300)
    assert sim.invariant_checker.unmet_liveness()


@pytest.mark.parametrize("kind", [Copy, FlaggedCopy])
def test_a_run_that_works_past_its_horizon_passes_and_says_how_long_it_lasts(kind):
    hunt = Hunt(HuntSpec("copy", {"size": 60}, scenario_class=kind), Budget(runs=6), 1, lambda hunt: True)
    assert hunt.run() is None and not hunt.strict_problem
    assert "without faults lasts 126s, past its horizon of 60s" in format_no_violation(hunt, "")


@pytest.mark.parametrize(
    ("kind", "reason"), [(FlaggedCopy, "still working .* raise horizon"), (Reconcile, "failing again .* is_endless")]
)
def test_a_run_without_faults_that_does_not_end_is_inconclusive(monkeypatch, kind, reason):
    monkeypatch.setattr(follow_up, "MAX_EVENTS", 2_000)
    with pytest.raises(StrictError, match=reason):
        swarmscope.hunt(kind, {"size": 10**8}, budget=2, jobs=1, strict=True)


@pytest.mark.parametrize("goal", ["", "converged"])
@pytest.mark.parametrize("bug", ["none", "restart"])
def test_an_invariant_that_keeps_failing_again_after_a_repair_is_violated(goal, bug):
    space = SearchSpace(type("Variant", (Reconcile,), {"goal": goal}), {"bug": bug, "size": 10})
    trial = space.base.run(Schedule(0, space.base.params, (Fault(3 * SECOND, "crash device"),), 4 * SECOND))
    result = Verdicts(space).decide(trial)
    assert trial.suspicion is not None and result.suspicion is None
    assert ("keeps failing again" in result.violation.detail) if bug == "restart" else result.violation is None
